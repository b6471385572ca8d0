// Package appsource is the format in which a bundle states its source: the files, their
// dependencies, and the commit.
//
// The statement is a module that has only a comment. So every constitution stores it with the
// code, the next proposal can be compared with it, and a rollback restores it. It is the
// proposer's word until somebody has built the same bundle: see appdiff.Verify.
//
// portal/src/changes/source.ts reads the same format. The package starts no goroutine.
package appsource
