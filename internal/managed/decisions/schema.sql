-- The tables of the index. Nothing here is the only copy: the ledgers have it.
CREATE TABLE networks (
  id      INTEGER PRIMARY KEY,
  key     TEXT NOT NULL UNIQUE,
  first   INTEGER NOT NULL, -- first entry that was read
  view    INTEGER NOT NULL, -- last signature that was read
  seqno   INTEGER NOT NULL,
  digest  BLOB NOT NULL,
  service TEXT NOT NULL     -- digest of the certificate of the service at the last update
);

-- Titles and names are as they were at the time of the proposal.
CREATE TABLE proposals (
  network  INTEGER NOT NULL,
  id       TEXT NOT NULL,
  seqno    INTEGER NOT NULL,
  view     INTEGER NOT NULL,
  at       INTEGER NOT NULL, -- seconds since 1970, as the proposer signed it; 0: unknown
  proposer TEXT NOT NULL,
  name     TEXT NOT NULL,
  title    TEXT NOT NULL,
  reason_title TEXT NOT NULL, -- the proposer's words
  state    TEXT NOT NULL,
  ballots  INTEGER NOT NULL,
  voted_for     INTEGER NOT NULL, -- -1: not counted yet
  voted_against INTEGER NOT NULL,
  voters   INTEGER NOT NULL,      -- active members who may vote
  tally    BLOB,                  -- JSON: the votes by name at the end; NULL: none
  ended_at INTEGER NOT NULL,
  ended_seqno   INTEGER NOT NULL, -- 0: open
  reason   TEXT NOT NULL,         -- of a failure
  routine  INTEGER NOT NULL DEFAULT 0, -- 1: by an operator, and with routine actions only
  PRIMARY KEY (network, id)
) WITHOUT ROWID;
CREATE INDEX proposals_by_time ON proposals (network, seqno);

CREATE TABLE events (
  network  INTEGER NOT NULL,
  proposal TEXT NOT NULL,
  seqno    INTEGER NOT NULL,
  view     INTEGER NOT NULL,
  what     TEXT NOT NULL, -- proposed, voted, ended
  member   TEXT NOT NULL,
  name     TEXT NOT NULL,
  at       INTEGER NOT NULL,
  vote     TEXT NOT NULL, -- for, against, failed; '' until it is counted
  state    TEXT NOT NULL, -- of an end
  cause    TEXT NOT NULL, -- the proposal whose acceptance dropped this one
  message  BLOB,          -- signed by the member, compressed
  PRIMARY KEY (network, proposal, seqno, what, member)
) WITHOUT ROWID;

-- What accepted proposals changed. Values are compressed; NULL: no row.
CREATE TABLE changes (
  network  INTEGER NOT NULL,
  proposal TEXT NOT NULL,
  name     TEXT NOT NULL,
  key      BLOB NOT NULL,
  old      BLOB,
  new      BLOB,
  PRIMARY KEY (network, proposal, name, key)
) WITHOUT ROWID;

-- The present rows of the governance tables, compressed.
CREATE TABLE state (
  network INTEGER NOT NULL,
  name    TEXT NOT NULL,
  key     BLOB NOT NULL,
  value   BLOB NOT NULL,
  PRIMARY KEY (network, name, key)
) WITHOUT ROWID;

-- Members and users, also former ones.
CREATE TABLE people (
  network     INTEGER NOT NULL,
  id          TEXT NOT NULL,
  name        TEXT NOT NULL,
  certificate TEXT NOT NULL,
  PRIMARY KEY (network, id)
) WITHOUT ROWID;

CREATE TRIGGER network_gone AFTER DELETE ON networks BEGIN
  DELETE FROM proposals WHERE network = old.id;
  DELETE FROM events WHERE network = old.id;
  DELETE FROM changes WHERE network = old.id;
  DELETE FROM state WHERE network = old.id;
  DELETE FROM people WHERE network = old.id;
END;
