// Package founded reads what a Network resource founds. The operator starts the service from it, and
// the plugin makes the founders' charter from it, so the two cannot disagree about a manifest.
package founded
