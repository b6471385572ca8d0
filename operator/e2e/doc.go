// Package e2e has the end-to-end tests of Synod on Kubernetes, in its tests. `make kubernetes` runs them all.
package e2e
