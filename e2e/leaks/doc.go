// Package leaks creates a service by each documented way, with no options, and stores marked values in it. Then
// people who must not get these values try each route that the service lists.
//
// A new route needs a line in testdata/routes.txt, which says who gets a marked value from it. The test demands
// that these people do get it, so that a refusal of the others is not just a malformed request.
//
// Reading order: leaks_test.go (the test), ways_test.go (the services), routes_test.go (the table), callers_test.go
// (requests), server_test.go (the managed server), machine_test.go (other accounts) and marks_test.go.
package leaks
