const PIECE_SIZE = 1 << 20 // bytes

// readPieces passes a file to write, with one piece in memory at a time. It returns false if the file cannot be read
// to its end: browsers refuse to read one that has changed since it was chosen.
export async function readPieces(
  file: Blob,
  write: (buffer: Uint8Array, size: number) => void,
  progress: (percent: number) => void,
): Promise<boolean> {
  const read = (part: Blob) => part.arrayBuffer().catch(() => undefined)
  // A browser gives a file that is gone the size 0, and does not open it for an empty slice.
  if (!file.size) return (await read(file))?.byteLength === 0
  const buffer = new Uint8Array(PIECE_SIZE) // the same for all pieces, because the Go code keeps each array that it gets
  for (let done = 0; done < file.size;) {
    const piece = await read(file.slice(done, done + PIECE_SIZE))
    if (!piece?.byteLength) return false
    buffer.set(new Uint8Array(piece))
    write(buffer, piece.byteLength)
    done += piece.byteLength
    progress(Math.floor((100 * done) / file.size))
  }
  return true
}
