// Package company follows the manual in a company's setting: a certificate from the company's own CA, nginx in front
// of the managed server, Keycloak with groups, and people who reach nothing but an HTTP proxy that allows port 443.
//
// Each machine is a network namespace with its own files. The test needs make build and make keycloak, but no root.
// Names are in a file of hosts, which stands for the wildcard DNS record. Chromium does not check certificates.
// A power cut kills the processes, and does not drop the page cache.
//
// Reading order: story_test.go (what people do), setting_test.go (what the company has), machine_test.go (machines,
// and the manual's commands). testdata/example-realm.json has Keycloak's clients, groups and accounts.
package company
