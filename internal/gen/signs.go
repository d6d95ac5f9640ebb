// Package gen generates any amount of data for examples and benchmarks. The output is deterministic
// and identical on every machine.
package gen

import (
	"fmt"
	"io"
	"math/rand/v2"
	"strconv"
)

// SignsHeader is the header line that Signs writes, without the line ending.
const SignsHeader = "X,Y,OBJECTID,Sign_Type,Size_,Supplement,Sign_Post,Year_Insta,Category,Notes," +
	"MUTCD,Ownership,FACILITYID,Schools,Location_Adjusted,Replacement_Zone,Sign_Text,Set_ID," +
	"FieldVerifiedDate,GlobalID"

// flushBytes is the number of bytes to buffer before writing.
const flushBytes = 128 << 10

// Signs writes a CSV file with a header and the given number of traffic signs, using CRLF line
// endings. Each row has twenty columns and about 175 bytes. Like a real city inventory, the data
// has escaped quotes, fields with only a space, empty fields and skewed categories.
//
// The output depends only on rows and seed, and a shorter file is a prefix of a longer one. Signs
// fails only if rows is negative or writing fails.
func Signs(w io.Writer, rows int64, seed uint64) error {
	if rows < 0 {
		return fmt.Errorf("cannot generate %d rows: the count must be 0 or more", rows)
	}
	s := signs{rnd: rand.New(rand.NewPCG(seed, seed^0x9E3779B97F4A7C15))}
	buf := make([]byte, 0, flushBytes+4096)
	buf = append(append(buf, SignsHeader...), '\r', '\n')
	for id := int64(1); id <= rows; id++ {
		buf = s.row(buf, id)
		if len(buf) >= flushBytes {
			if _, err := w.Write(buf); err != nil {
				return err
			}
			buf = buf[:0]
		}
	}
	_, err := w.Write(buf)
	return err
}

// signs holds the generator's state between rows. Signs are generated in sets that share a post.
type signs struct {
	rnd    *rand.Rand
	left   int   // signs remaining in the current set
	set    int64 // ID of the current set
	x, y   uint64
	post   string
	zone   byte
	street int // index into streets for the current set
	prefix int
}

func (s *signs) nextSet() {
	s.set++
	s.left = 1
	if r := s.rnd.Uint32N(100); r < 18 {
		s.left = 2
	} else if r < 20 {
		s.left = 3
	}
	// The coordinates are Web Mercator positions around the town, in units of 1e-8 m.
	const unit = 100_000_000
	s.x = 9_822_000*unit + s.rnd.Uint64N(7_400*unit)
	s.y = 4_879_200*unit + s.rnd.Uint64N(8_600*unit)
	s.post = posts().pick(s.rnd)
	s.zone = zones().pick(s.rnd)[0]
	s.street = int(s.rnd.Uint32N(uint32(len(streets))))
	s.prefix = int(s.rnd.Uint32N(uint32(len(directions))))
}

func (s *signs) row(b []byte, id int64) []byte {
	if s.left == 0 {
		s.nextSet()
	}
	s.left--
	r := s.rnd
	k := kinds().pick(r)
	b = appendMetres(append(b, '-'), s.x)
	b = appendMetres(append(b, ','), s.y)
	b = strconv.AppendInt(append(b, ','), id, 10)
	b = append(append(b, ','), k.name...)
	b = append(append(b, ','), k.size...)
	b = append(append(b, ','), supplements().pick(r)...)
	b = append(append(b, ','), s.post...)
	b = append(append(b, ','), years().pick(r)...)
	b = append(append(b, ','), k.category...)
	b = append(append(b, ','), notes().pick(r)...)
	b = append(append(b, ','), k.code...)
	b = append(append(b, ','), owners().pick(r)...)
	b = strconv.AppendInt(append(b, ','), id, 10)
	b = append(append(b, ','), schools().pick(r)...)
	b = append(b, ",AERIAL,"...)
	b = append(b, s.zone, ',')
	if k.category == "Streetname" {
		b = s.streetName(b)
	}
	b = strconv.AppendInt(append(b, ','), s.set, 10)
	b = append(b, ',', ',') // FieldVerifiedDate is empty in every row
	b = appendGUID(b, r.Uint64(), r.Uint64())
	return append(b, '\r', '\n')
}

// streetName appends a name such as "N Alder St" or "N 600 Alder St". It occasionally adds an extra
// space to mimic manual data entry.
func (s *signs) streetName(b []byte) []byte {
	b = append(b, directions[s.prefix]...)
	n := s.rnd.Uint32N(16)
	if n < 3 {
		b = strconv.AppendUint(b, 100*uint64(1+s.rnd.Uint32N(24)), 10)
		b = append(b, ' ')
	}
	b = append(b, streets[s.street]...)
	if n == 0 {
		b = append(b, ' ')
	}
	return append(append(b, ' '), streetTypes[s.street%len(streetTypes)]...)
}

// appendMetres formats v, which is in units of 1e-8 m, as meters without trailing zeros.
func appendMetres(b []byte, v uint64) []byte {
	const unit = 100_000_000
	b = strconv.AppendUint(b, v/unit, 10)
	frac := v % unit
	if frac == 0 {
		return b
	}
	b = append(b, '.')
	for scale := uint64(unit / 10); frac > 0; scale /= 10 {
		b = append(b, byte('0'+frac/scale))
		frac %= scale
	}
	return b
}

// appendGUID formats 128 bits as {XXXXXXXX-XXXX-4XXX-XXXX-XXXXXXXXXXXX}.
func appendGUID(b []byte, hi, lo uint64) []byte {
	const hex = "0123456789ABCDEF"
	hi = hi&^0xF000 | 0x4000 // version 4
	lo = lo&^(3<<62) | 1<<63 // variant 1
	b = append(b, '{')
	for i := range 32 {
		if i == 8 || i == 12 || i == 16 || i == 20 {
			b = append(b, '-')
		}
		word := hi
		if i >= 16 {
			word = lo
		}
		b = append(b, hex[word>>(60-4*(i&15))&15])
	}
	return append(b, '}')
}
