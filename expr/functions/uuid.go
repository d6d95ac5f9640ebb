package functions

import (
	"crypto/rand"
	"encoding/binary"
	"time"

	"github.com/apache/arrow-go/v18/arrow"
)

func uuidFunctions() []*Entry {
	random := newEntry("gen_random_uuid", "random UUID (version 4), generated for each row",
		"length(gen_random_uuid())", "36").alias("uuid", "uuidv4").addOverload(" -> UUID", newUUIDs(4))
	ordered := newEntry("uuidv7", "UUID that starts with the current time in milliseconds (version 7), generated "+
		"for each row", "length(uuidv7())", "36").addOverload(" -> UUID", newUUIDs(7))
	random.Volatile, ordered.Volatile = true, true
	return []*Entry{random, ordered}
}

// newUUIDs builds the kernel that generates UUIDs of version 4 or 7, as specified by RFC 9562.
func newUUIDs(version byte) kernel {
	return func(c *kernelCall) (arrow.Array, error) {
		return mapRows(c, uuidOut(c), func(int) (id [16]byte, err error) {
			if version == 7 {
				binary.BigEndian.PutUint64(id[:], uint64(time.Now().UnixMilli())<<16)
				_, err = rand.Read(id[6:])
			} else {
				_, err = rand.Read(id[:])
			}
			id[6], id[8] = id[6]&0x0f|version<<4, id[8]&0x3f|0x80
			return id, err
		})
	}
}
