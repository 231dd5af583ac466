/** The names of the database and of the files that SQLite keeps beside it. */

export const databaseName = 'grove.db';
export const logName = `${databaseName}-wal`;
export const databaseFiles = ['', '-wal', '-shm', '-journal'].map((ending) => databaseName + ending);
