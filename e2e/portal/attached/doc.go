// Package attached tests the portal of a service that others run. Each party's programs and its Chromium are in a
// network namespace of their own. The story begins in main.mjs.
package attached
