// Package managed holds the managed service: it creates networks of nodes, replaces
// nodes that die, scales, upgrades, backs up and restores them, and serves an API that
// is compatible with Azure's, and the portal.
//
// It may use package client to talk to nodes, verify and script to explain what members
// sign, and store and crypto. It never imports the node: nodes are processes of their own.
//
// Begin with model (the types and their store), then provision (plan.go decides what to do
// next for a network), azure (handle_network.go accepts a request), backup, telemetry and
// portal. history, alerts, decisions and votes follow what networks do, and notify tells people.
// attach follows the services that others run.
// server puts them together as one process. Commands call it with armclient, and sign people in with login.
package managed
