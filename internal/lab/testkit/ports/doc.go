// Package ports hands out the TCP ports of tests, so that tests can run beside each other and beside a
// developer's own service.
//
// A program that can bind port 0 and keep it needs nothing from here. This is for an address that must be
// known before its program starts, that must survive a restart, or on which nobody may listen.
package ports
