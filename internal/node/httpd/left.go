package httpd

// statusPrefix begins every HTTP/1 response.
const statusPrefix = "HTTP/1.1 "

// left is Session.Left. To TCP, a client that has left looks like one that has only closed its sending
// side, until data arrives: then the first resets the connection. So left sends the beginning of the
// response early. It sends one byte in each call, because a proxy notices a reset only at its next write.
func (s *http1) left() bool {
	if !gone(s.raw) {
		return false
	}
	if s.probed < len(statusPrefix) {
		if err := s.write([]byte{statusPrefix[s.probed]}, true); err != nil {
			return true
		}
		s.probed++
	}
	return wasReset(s.raw)
}

// writeHead sends the first part of a response, without the bytes that left has sent.
func (s *http1) writeHead(b []byte, limited bool) error {
	b = b[s.probed:]
	s.probed = 0
	return s.write(b, limited)
}
