// Package promises helps tests to hold what docs/compatibility.md promises.
//
// Data that any release has stored must open. [Releases] names the directories testdata/release-VERSION that
// have such data, and [Whole] and [Keep] find the properties that today's code would drop.
//
// An interface may change, but not by accident. [Snapshot] compares the interfaces that docs/reference does not
// show with the files in internal/repocheck/testdata/interfaces. The tests of the TypeScript and Python clients
// have their files there too.
//
// Only tests import this package.
//
// Reading order: releases.go, whole.go, lists.go, shape.go, gotype.go.
package promises
