// Package ledgertest takes snapshot files apart for tests, and prunes and forges ledger files. Nodes never hold a whole
// file in memory.
package ledgertest
