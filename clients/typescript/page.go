package typescript

import "embed"

// Page has src/page.ts, and all files that it imports.
//
//go:embed src/page.ts src/bytes.ts src/call.ts src/cbor.ts src/cose.ts src/der.ts src/errors.ts src/feed.ts src/fetch.ts src/http.ts src/json.ts
//go:embed src/receipt.ts src/retry.ts src/root.ts src/service.ts src/session.ts src/signature.ts src/state.ts src/txid.ts src/x509.ts
//go:embed src/body.ts src/json-body.ts src/options.ts src/log.ts src/probe.ts src/query.ts src/release.ts src/reply.ts src/root-types.ts
var Page embed.FS
