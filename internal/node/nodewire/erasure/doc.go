// Package erasure combines what each node says of its retention into one answer: up to which transaction
// deleted rows are on no node, or what still has them.
//
// It does no I/O, and believes what a node says. synod status and the managed service use it.
package erasure
