-- State that one part of the server keeps in memory and stores whole: alerts, notifications, votes.
CREATE TABLE documents (
  name    TEXT NOT NULL PRIMARY KEY,
  content BLOB NOT NULL -- JSON, sealed: notification channels have secrets
) STRICT;
