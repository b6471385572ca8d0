// Notes that users keep in the ledger. The table's name does not start with
// "public:", so the ledger holds them encrypted.
import { type DecodedRequest, endpoint, table } from "synod:db";

interface Note {
  id: string;
  author: string;
  text: string;
}

// The schema gives the compiler the type of a row, and so of a key. It checks nothing at run time.
const notes = table("notes", { schema: (row) => row as Note, key: ["id"] });

// endpoint decodes the path and the query, and refuses a body that is not UTF-8.
// It also turns the table's refusals, such as of a very long ID, into responses.
export const putNote = endpoint((request: DecodedRequest): EndpointResponse => {
  const text = request.body.json<Partial<Note> | null>()?.text;
  if (typeof text !== "string") {
    return refuse(400, "InvalidInput", 'The body must be {"text": "…"}.');
  }
  const id = request.pathParams.id;
  const author = request.caller.id!; // app.json admits only users, so there is an ID
  const before = notes.get(id);
  if (before !== undefined && before.author !== author) {
    return refuse(403, "AuthorizationFailed", "The note belongs to another user.");
  }
  notes.put({ id, author, text });
  return { statusCode: 204 };
});

export const getNote = endpoint((request: DecodedRequest): EndpointResponse => {
  const note = notes.get(request.pathParams.id);
  // Somebody else's note is not told apart from one that does not exist.
  if (note === undefined || note.author !== request.caller.id) {
    return refuse(404, "ResourceNotFound", "You have no such note.");
  }
  return { body: { text: note.text } };
});

export function countNotes(): EndpointResponse {
  return { body: { count: notes.size } };
}

function refuse(statusCode: number, code: string, message: string): EndpointResponse {
  return { statusCode, body: { error: { code, message } } };
}
