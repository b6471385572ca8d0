// Package recoveries has the one table of recoveries, for tests. Each row says what a member has seen, what a
// host offers, and the verdict.
//
// The test of consortium/recovery passes each row to the review directly. Those of cli/recoverycmd, member/keeper
// and managed/portal play it as a Story: mock nodes show the lost service, the front end saves what it sees, and
// then the recovering node asks for a share. A row names each front end that cannot have it, and says why.
//
// CI plays a part of the rows through the front ends, and make long the rest.
//
// TryOffer changes each field of an offer at random, for the property test of the review.
//
// Reading order: table.go, scene.go, property.go, story.go, verdict.go, node.go, address.go, keys.go.
package recoveries
