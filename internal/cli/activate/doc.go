// Package activate has what all commands that activate a member share: the check of the service
// before it, and what a member keeps after it.
package activate
