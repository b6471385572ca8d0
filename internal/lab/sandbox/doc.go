// Package sandbox runs a whole service on one machine, for development. It makes the keys
// of members and users, runs the first node in this process and further nodes as other
// processes, deploys the application with a proposal, and opens the service. It can deploy
// each saved change of the application. If the application is a native one, all nodes are
// processes of its binary.
//
// Do not use it for production, because the keys of all members are in one directory.
//
// Goroutines: those of the first node, those of package launcher, one that calls jobs, and short ones that make keys.
//
// Reading order: sandbox.go (one run), service.go (from keys to an open service), nodes.go
// (more nodes), native.go (native applications), watch.go (changes of the application), scripts.go (output of its scripts),
// jobs.go, info.go (addresses and first commands). For the options of CCF's sandbox.sh: settings.go,
// members.go, workspace.go, recover.go.
package sandbox
