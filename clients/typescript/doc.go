// Package typescript embeds the sources of the TypeScript client that an application's own page needs. synod app init
// copies them into a project, which then builds without the client's npm package.
package typescript
