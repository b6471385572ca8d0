// Package headroom judges how much memory and disk space a service has left, and for how many days.
// The managed service, the Kubernetes operator and synod status all call [Check].
//
// The figures are the nodes' word, and their hosts choose them. They lead only to warnings: nothing
// is started, stopped or replaced because of them.
//
// The package does no I/O, and starts no goroutine.
package headroom
