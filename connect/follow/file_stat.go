package follow

// A Key uniquely identifies an existing file. File systems reuse inode numbers, so the key includes
// the birth time where available.
type Key struct {
	Dev, Ino uint64
	Born     int64
}

// local returns the key without the device number, because that number can change when the file
// system is remounted.
func (k Key) local() Key { return Key{Ino: k.Ino, Born: k.Born} }

// fileStat holds a file's metadata.
type fileStat struct {
	key     Key
	size    int64
	mod     int64 // modification time in nanoseconds
	changed int64 // inode change time, which programs cannot set; 0 if unknown
	regular bool
	removed bool // the file has been unlinked
}
