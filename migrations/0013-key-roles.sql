-- What an operator's key may do. Keys from before roles could do everything, and still can.
ALTER TABLE operator_keys ADD COLUMN role TEXT NOT NULL DEFAULT 'admin' CHECK (role IN ('read', 'publish', 'admin'));
