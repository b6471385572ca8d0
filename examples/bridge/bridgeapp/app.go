package bridgeapp

import "synod/app"

// New returns the application with its endpoints.
func New() *app.App {
	a := app.New("bridge").Describe("Bridge", "Accounts, and transfers to other networks.", "1.0.0")
	app.Typed(a, "PUT", "/accounts/{account}", open, app.UserCert)
	app.Typed(a, "GET", "/accounts/{account}", balance, app.UserCert).ReadOnly()
	app.Typed(a, "POST", "/deposits", deposit, app.UserCert)
	app.Typed(a, "POST", "/send", send, app.UserCert)
	app.Typed(a, "POST", "/receive", receive, app.UserCert)
	app.Typed(a, "POST", "/settle", settle, app.UserCert)
	return a
}
