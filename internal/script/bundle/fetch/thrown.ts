// Hono catches what a handler throws, and onError can respond with a status that would commit half of its writes.
// So the build makes Hono report each such exception here.

/** The URLs tell the node's request from those that a handler makes with app.request, and whose failure it sees. */
export const failedURLs = new Set<string>()

export function noteThrown(error: Error & { status?: number }, context: { req: { url: string } }): void {
  // An HTTPException is a way to respond.
  const isSuccess = error instanceof Error && 'getResponse' in error && Number(error.status) < 300
  if (!isSuccess) failedURLs.add(context.req.url)
}
