-- No table changes, but an earlier server must refuse this store: it would ignore Desired.Attached, and found
-- a service under the name of an attached network.
SELECT 1;
