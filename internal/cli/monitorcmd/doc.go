// Package monitorcmd has the command synod monitor. Package monitor finds and stores the alerts. This
// package passes them on: to the terminal, to Prometheus and to a webhook. Package keepercmd shares that loop.
//
// Invariant: the URL of the webhook is in no output, and in no file of the directory.
//
// Goroutines: a monitor that keeps running has one each for its metrics, its webhook and the margin.
//
// Reading order: monitor.go, loop.go, margin.go, ending.go, flags.go, accept.go, compare.go, metrics.go, webhook.go.
package monitorcmd
