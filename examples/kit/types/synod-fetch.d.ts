// For frameworks such as Hono. Add "WebWorker" to lib in tsconfig.json for the types of the web's API.
declare module "synod:fetch" {
  type Respond = (request: any, context: any) => unknown;
  /** Makes an endpoint of a function from Request to Response. context is { caller, request }. */
  export function handler(application: Respond | { fetch: Respond }): (request: unknown) => Promise<unknown>;
}
