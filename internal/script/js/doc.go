// Package js runs JavaScript: the endpoints of an application bundle, the constitution and
// members' ballots. It has the engine (QuickJS-ng as WebAssembly, translated to Go), the
// `ccf` object, the limits, and the application that serves a bundle from the tables.
//
// The package does not decide about proposals; package gov does, with [Engine.CallGov]. It
// does not know the node. Effects of a script outside its transaction use the interfaces
// [Effects] and [AppHost].
//
// Invariants:
//   - A script starts with exactly the memory that was saved when its program was
//     loaded, unless its bundle asks for reuse.
//   - A script reads and writes tables only through its transaction, and each
//     access is checked here, in Go.
//   - Every script ends with a value or an error. A fault of the engine affects
//     only the instance that runs the script.
//   - A call succeeds only if all its promise jobs have run, and each rejection has a handler.
//   - Which program runs depends on the tables alone. Programs are cached by
//     the hash of everything that they were loaded from.
//
// An [Engine] is safe for concurrent use and starts no goroutine. Each call runs on its
// caller's goroutine, with a timer that stops it at the time limit.
//
// Reading order: api.go, engine.go, guest.go, abi.go, vm.go, snapshot.go, heaps.go, prelude.js, program.go,
// gov.go, app.go, execute.go, promise.go; then the parts of `ccf`, one file each.
package js
