package cose

// WithoutUnprotected returns the message with an empty unprotected header. In this form a signed
// statement is registered, before receipts are added to it.
func (m *Message) WithoutUnprotected() []byte {
	return appendMessage(nil, m.Protected, emptyMap(), m.Payload, m.Signature)
}
