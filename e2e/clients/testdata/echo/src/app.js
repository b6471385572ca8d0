export const echo = request => ({
  body: { policy: request.caller.policy, path: request.path, note: request.headers['x-note'], body: request.body.text() },
})
