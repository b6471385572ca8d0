package main

// addCatchHook makes the engine call Module.BeforeCatch, as engine/catch.go describes. It relies only
// on the name and the type of a function of quickjs.h.
func addCatchHook(source []byte) ([]byte, error) {
	const head = "func (m *Module) XJS_IsUncatchableError(v0 int64) int32 {\n"
	source, err := replaceOnce(source, head, head+"\tm.BeforeCatch(v0)\n")
	if err != nil {
		return nil, err
	}
	return replaceOnce(source, structHead, structHead+"\tcatchHook\n")
}
