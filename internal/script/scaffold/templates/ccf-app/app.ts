// Notes that users keep in the ledger. The map's name does not start with
// "public:", so the ledger holds them encrypted.
import * as ccfapp from "@microsoft/ccf-app";

type Request = ccfapp.Request;
type Response = ccfapp.Response;

interface Note {
  author: string;
  text: string;
}

const notes = ccfapp.typedKv("notes", ccfapp.string, ccfapp.json<Note>());

export function putNote(request: Request): Response {
  const text = textOf(request);
  if (text === undefined) {
    return refuse(400, "InvalidInput", 'The body must be {"text": "…"}.');
  }
  const id = idOf(request);
  if (id === undefined) {
    return refuse(400, "InvalidInput", "The path is not percent-encoded UTF-8.");
  }
  const author = callerId(request);
  const before = notes.get(id);
  if (before !== undefined && before.author !== author) {
    return refuse(403, "AuthorizationFailed", "The note belongs to another user.");
  }
  notes.set(id, { author, text });
  return { statusCode: 204 };
}

export function getNote(request: Request): Response {
  const id = idOf(request);
  const note = id === undefined ? undefined : notes.get(id);
  // Somebody else's note is not told apart from one that does not exist.
  if (note === undefined || note.author !== callerId(request)) {
    return refuse(404, "ResourceNotFound", "You have no such note.");
  }
  return { body: { text: note.text } };
}

export function countNotes(): Response {
  return { body: { count: notes.size } };
}

// The endpoints admit users with a certificate only, so there is an ID.
function callerId(request: Request): string {
  return (request.caller as unknown as { id: string }).id;
}

// The path's parameters arrive encoded, so one ID has several spellings.
function idOf(request: Request): string | undefined {
  try {
    return decodeURIComponent(request.params.id);
  } catch {
    return undefined;
  }
}

function textOf(request: Request): string | undefined {
  try {
    const body: unknown = request.body.json();
    const text = (body as { text?: unknown } | null)?.text;
    // json() takes half of a surrogate pair, which UTF-8 cannot have.
    return typeof text === "string" && !/[\ud800-\udfff]/u.test(text) ? text : undefined;
  } catch {
    return undefined;
  }
}

function refuse(statusCode: number, code: string, message: string): Response {
  return { statusCode, body: { error: { code, message } } };
}
