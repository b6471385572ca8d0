// Package ending asks a node for the credentials of its service that end soon, and that only people can renew:
// the certificates and tokens of users, and what nodes need to fetch the keys of token issuers.
//
// synod status, monitors, keepers and the managed service all pass on these warnings. They are only advice: nothing
// is trusted or refused because of them. Package expiry has the rule for when they begin.
package ending
