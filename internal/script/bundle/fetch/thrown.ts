// A router catches what a handler throws, and can respond with a status that would commit half of its writes.
// So the build makes Hono and itty-router report each such exception here.

/** The URLs tell the node's request from those that a handler makes with app.request, and whose failure it sees. */
export const failedURLs = new Set<string>()

export function noteThrown(error: Error & { status?: number }, context: { req: { url: string } }): void {
  // An HTTPException is a way to respond.
  const isSuccess = error instanceof Error && 'getResponse' in error && Number(error.status) < 300
  if (!isSuccess) failedURLs.add(context.req.url)
}

/** Wraps a handler of itty-router. */
export function reporting(handle: (...values: unknown[]) => unknown, req: { url: string }) {
  return async (...values: unknown[]) => {
    try {
      return await handle(...values)
    } catch (error) {
      failedURLs.add(req.url)
      throw error
    }
  }
}
