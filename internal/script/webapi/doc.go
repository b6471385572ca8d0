// Package webapi has the parts of the web's common API that `synod app build` adds to a bundle that uses them.
//
// They are ordinary modules of the bundle. So a node links none of this code, members vote for it, and the
// bundle also runs on CCF. tools/web-api builds them into the directory built, from pinned npm packages.
// The matchers of `synod app test` are built there too.
package webapi
