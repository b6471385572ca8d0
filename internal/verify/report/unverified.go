package report

// UnverifiedError is a failed verification, as opposed to a check that could not run.
type UnverifiedError struct{ error }

// Unwrap returns the cause.
func (e *UnverifiedError) Unwrap() error { return e.error }

// Unverified marks err as a failed verification.
func Unverified(err error) error { return &UnverifiedError{err} }
