-- Personal access tokens. The secret is not here, only its digest. A revoked token has no row.
CREATE TABLE access_tokens (
  id         TEXT NOT NULL PRIMARY KEY,
  secret     BLOB NOT NULL UNIQUE, -- SHA-256
  owner      TEXT NOT NULL,
  expires_at TEXT NOT NULL,
  used_at    TEXT NOT NULL, -- '' until the first request
  content    TEXT NOT NULL  -- JSON
) STRICT;
CREATE INDEX access_tokens_by_owner ON access_tokens (owner);
