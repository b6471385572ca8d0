package cose

// AttachProposal returns a recorded proposal with its payload, as the member has sent it. Since
// 7.0.17, CCF records the message without payload, and the proposal's body in another table.
// Any other message is returned unchanged. Nothing is verified.
func AttachProposal(recorded, body []byte) []byte {
	m, err := ParseRecorded(recorded)
	if err != nil || !m.Detached {
		return recorded
	}
	if h, err := m.Gov(); err != nil || h.MsgType != MsgProposal {
		return recorded
	}
	signature := appendBytes(nil, m.Signature)
	null := len(recorded) - len(signature) - 1
	return append(appendBytes(recorded[:null:null], body), signature...)
}
