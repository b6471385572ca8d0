/** An error for the caller. It becomes a response in the service's format: {"error":{"code","message"}}. */
export class HttpError extends Error {
  constructor(
    readonly status: number,
    readonly code: string,
    message: string,
  ) {
    super(message)
  }
}

export const badRequest = (message: string) => new HttpError(400, 'InvalidInput', message)
export const unauthorized = (message: string) => new HttpError(401, 'InvalidAuthenticationInfo', message)
export const forbidden = (message: string) => new HttpError(403, 'AuthorizationFailed', message)
export const notFound = (message: string) => new HttpError(404, 'ResourceNotFound', message)
export const conflict = (message: string) => new HttpError(409, 'Conflict', message)
