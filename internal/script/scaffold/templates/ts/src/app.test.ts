// Run by: synod app test .
describe("notes", () => {
  const caller = { user: { id: "alice" } };

  it("keeps a note", () => {
    expect(app.put("/notes/1", { body: { text: "hello" }, caller }).status).toBe(204);
    const response = app.get("/notes/1", { caller });
    expect(response.status).toBe(200);
    expect(response.json()).toEqual({ text: "hello" });
  });

  it("says that there is no note", () => {
    expect(app.get("/notes/none", { caller }).status).toBe(404);
  });

  it("refuses a note without text", () => {
    expect(app.put("/notes/1", { body: {}, caller }).status).toBe(400);
    // Not UTF-8: Windows-1252, and half of a surrogate pair.
    for (const bytes of ["caf\xe9", "\xed\xa0\x80"]) {
      const body = Uint8Array.from(`{"text":"${bytes}"}`, (letter) => letter.charCodeAt(0));
      expect(app.put("/notes/1", { body, caller }).status).toBe(400);
    }
  });
});
