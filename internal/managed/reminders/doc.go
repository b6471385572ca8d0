// Package reminders notifies people 30 days before the end of a credential that the managed service cannot
// renew by itself: a user's certificate, an access token, or a copy of a certificate that clients have saved.
//
// A reminder is no alert. The server cannot see whether somebody still uses the credential, so it would
// not know when to end one. credentials.go finds the credentials, and reminders.go announces each once.
package reminders
