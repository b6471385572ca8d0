// Chai needs these globals to tell its plugins of new methods. The build gives them to Chai alone, so that a test has
// the same globals as an endpoint.
export { Event, EventTarget } from 'event-target-shim'
