// Package cors lets web pages of other origins call an application, as the Fetch standard's CORS
// protocol describes. It responds to preflights, and adds the headers to all other responses.
//
// The origins hold for the whole application. One that names none is served as if this package did not
// exist, and can respond to OPTIONS itself. The node that the browser talks to decides, so forwarding
// changes nothing.
package cors
