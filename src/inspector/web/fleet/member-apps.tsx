/** The entries of an unfolded member for its apps, machine, host name and addresses. */

import { roomText } from '../../../text/index.ts';
import type { MemberName, ResultOf } from '../../contract.ts';
import { addressOf } from '../app/route.ts';
import { query } from '../data/query.ts';
import { Fact } from '../parts/fact.tsx';
import { Loaded } from '../parts/loaded.tsx';
import { opened, WithCommands } from '../parts/sentence.tsx';
import { momentText } from '../parts/time.tsx';
import { AppLine, AppsTable } from './app-line.tsx';

export function MemberApps({ member }: { readonly member: MemberName }) {
  const reading = query('/grove/members/show', { member: member.fingerprint }).value;
  const shown = reading.value;
  return (
    <>
      <Fact name="Apps" class="member-apps">
        <Loaded of={reading} what="the apps">
          {({ apps, apps_gap }) => (
            <>
              {apps.length > 0 && (
                <AppsTable label={`Apps of ${member.label}`} names="App">
                  {apps.map((app) => (
                    <AppLine key={app.app} app={app} member={member}>
                      <a href={addressOf('apps', { options: { open: app.app } })}>{app.app}</a>
                    </AppLine>
                  ))}
                </AppsTable>
              )}
              {apps_gap !== null && (
                <p class="faint">
                  <WithCommands text={opened(apps_gap.text)} />
                </p>
              )}
            </>
          )}
        </Loaded>
      </Fact>
      <Fact name="Machine" class="wrap">
        {shown &&
          (shown.machine ? <Machine machine={shown.machine} /> : <span class="faint">not reported</span>)}
      </Fact>
      <Fact name="Host name" class="wrap">
        {shown && (shown.hostname ?? <span class="faint">not reported</span>)}
      </Fact>
      <Fact name="Addresses">
        <code class="wrap">{shown && (shown.addresses.join(', ') || 'none known')}</code>
        {shown?.heard_through != null && (
          <span class="faint">
            ; heard through <bdi>{shown.heard_through}</bdi>
          </span>
        )}
      </Fact>
    </>
  );
}

function Machine({ machine }: { readonly machine: NonNullable<ResultOf<'/grove/members/show'>['machine']> }) {
  const { os, kernel, arch, memory_bytes, disk_bytes, disk_free_bytes, booted_at, as_of } = machine;
  return (
    <>
      <bdi>{os}</bdi>, kernel <bdi>{kernel}</bdi>, <bdi>{arch}</bdi>
      <br />
      {`${roomText(memory_bytes)} memory, ${roomText(disk_free_bytes)} of ${roomText(disk_bytes)} disk free`}
      <br />
      booted {momentText(booted_at)} <span class="faint">(as of {momentText(as_of)})</span>
    </>
  );
}
