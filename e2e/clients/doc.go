// Package clients tests the clients in Go, TypeScript and Python as their users get them: packed,
// installed outside the checkout, and against real nodes. Each language has a small program in
// drivers/, which takes commands as lines of JSON; see harness_test.go.
package clients
