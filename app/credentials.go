package app

import "time"

// UserCredential describes a certificate or token with which a user calls the application.
// Anybody can read these values when its end is near, so they must have nothing private.
type UserCredential struct {
	What       string // the same for all of its kind, such as "the certificate of a shipper"
	Name       string // tells it from the others; may be empty
	Begin, End time.Time
	Advice     string // a sentence with the command that renews it
	// DropsData says that its holder drops what the service refuses, as a log shipper does. Then a near
	// end raises an alert.
	DropsData bool
}

// CredentialLister calls visit for each credential that has access to the application. It must not write.
type CredentialLister func(tx Tx, visit func(UserCredential)) error

// AnnounceExpiry is for an application that admits users by itself. The service then warns 30 days before their
// credentials end, as it does for the users that members have added.
func (a *App) AnnounceExpiry(list CredentialLister) *App { a.credentials = list; return a }

// Credentials returns the function set with AnnounceExpiry, or nil. a may be nil. It is for nodes.
func (a *App) Credentials() CredentialLister {
	if a == nil {
		return nil
	}
	return a.credentials
}
