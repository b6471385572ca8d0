// Package ledgertest takes snapshot files apart for tests. Nodes never hold a whole file in memory.
package ledgertest
