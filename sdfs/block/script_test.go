package block

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rainsql/rainsql/sdfs/namespace"
	"github.com/rainsql/rainsql/test/scripts"
)

var rewrite = flag.Bool("rewrite", false, "write down what the scripts of testdata give now")

// TestScripts runs the scripts in testdata, in which block 7 is written as #7.
func TestScripts(t *testing.T) {
	if pageBytes != 4096 {
		t.Skip("the numbers are of pages of 4096 bytes")
	}
	scripts.Test(t, *rewrite, func(w *scripts.World) scripts.Player {
		w.Disk = newDisk(t)
		return &player{World: w, bad: newSectors(w.Disk), put: map[int]namespace.Block{}, now: time.Unix(1e9, 0)}
	})
}

// player runs script commands against a block store.
type player struct {
	*scripts.World
	bad   *sectors
	store *Store
	clean bool // the store was closed cleanly
	now   time.Time
	put   map[int]namespace.Block

	// These fields hold the disk's capacity, the bytes that emptying the trash would free, and the
	// bytes that compaction would free.
	size, trash, compactable int64
}

// id returns the ID of block n, which the store may have chosen.
func (r *player) id(n int) namespace.BlockID {
	if b, ok := r.put[n]; ok {
		return b.ID
	}
	return idOf(n)
}

var blockID = regexp.MustCompile(`\b[0-9a-f]{32}\b`)

// Short implements scripts.Player.
func (r *player) Short(text string) string {
	return blockID.ReplaceAllStringFunc(text, func(id string) string {
		for n := range 100 {
			if r.id(n).String() == id {
				return "#" + strconv.Itoa(n)
			}
		}
		return id
	})
}

// File implements scripts.Player.
func (r *player) File(short string) string {
	dir, id, ok := strings.Cut(short, "/#")
	if !ok {
		return scripts.LongName(short)
	}
	n, suffix, _ := strings.Cut(id, ".")
	return strings.TrimSuffix(dir+"/"+r.id(scripts.Number(n)).String()+"."+suffix, ".")
}

// capacity increases the disk's capacity by the number of bytes that its argument points to, and
// reports whether the capacity grew.
func (r *player) capacity(more *int64) bool {
	gives := *more > 0
	if gives {
		r.size += *more
		r.Disk.SetCapacity(r.size)
	}
	*more = 0
	return gives
}

// End implements scripts.Player.
func (r *player) End() {
	if r.store != nil {
		_ = r.store.Close() // the disk may have failed
	}
}

// State implements scripts.Player.
func (r *player) State() [][2]string {
	if r.store == nil {
		return nil
	}
	var list []string
	last := uint32(0)
	for n := range 100 {
		length, ok := r.store.Has(r.id(n))
		if ok && length == last {
			before, _, _ := strings.Cut(list[len(list)-1], "-")
			list[len(list)-1] = fmt.Sprintf("%s-%d", before, n)
		} else if ok {
			list = append(list, fmt.Sprintf("%d bytes in #%d", length, n))
		}
		last = length
	}
	u, failed := r.store.Usage(), ""
	if err := r.store.Err(); err != nil {
		failed = err.Error()
	}
	return [][2]string{
		{"blocks", strings.Join(list, ", ")},
		{"usage", fmt.Sprintf("%d blocks, disk %d, dead %d, trash %d, memory %d, cache %d",
			u.Blocks, u.DiskBytes, u.DeadBytes, u.TrashBytes, u.MemoryBytes, u.CacheBytes)},
		{"writing fails", failed},
	}
}

// readAll reads a block through every API and returns each call's error.
func (r *player) readAll(b namespace.Block, want []byte) (errs []error) {
	read := func(from, to int, willReread bool) {
		got := make([]byte, to-from)
		err := r.store.Read(b, int64(from), got, willReread)
		if err == nil && !bytes.Equal(got, want[from:to]) {
			err = fmt.Errorf("other bytes from %d to %d", from, to)
		}
		errs = append(errs, err)
	}
	size := len(want)
	read(0, size, false)
	read(size/3, size-size/3, false)
	read(size-1, size, true)
	read(size/3, size, true)
	read(size/2, size, true)
	_, derr := r.store.Describe(b.ID)
	_, serr := r.store.ChunkChecksums(b)
	return append(errs, r.store.Verify(r.Context, b), derr, serr)
}

// sayOnce prints the errors from readAll, omitting consecutive duplicates.
func (r *player) sayOnce(say scripts.Say, errs []error) {
	last := "<nil>"
	for i, err := range errs {
		if text := fmt.Sprint(err); text != last {
			last = text
			say("%s: %v", []string{
				"Read", "Read a part", "Read the end", "Read again", "Read the second half", "Verify", "Describe",
				"ChunkChecksums",
			}[i], err)
		}
	}
}

// Run implements scripts.Player.
func (r *player) Run(verb string, args []string, say scripts.Say) error {
	ctx, s := r.Context, r.store
	tell := func(e *CorruptError) { say("fault: %v", e) }
	numbers := func(args []string) (list []int) {
		for _, a := range args {
			if a == "none" {
				continue
			}
			first, last, ok := strings.Cut(a, "-")
			if !ok {
				last = first
			}
			for n := scripts.Number(first); n <= scripts.Number(last); n++ {
				list = append(list, n)
			}
		}
		return list
	}
	switch verb {
	case "open": // arguments: "all", or the blocks to claim
		opts := tiny(r.Disk)
		opts.FS, opts.ClosedCleanly, opts.OnDamaged, opts.Now = r.bad, r.clean, tell, func() time.Time { return r.now }
		opts.FreeSpace = func() { r.capacity(&r.trash) }
		opts.CompactOnFullDisk = func() bool { return r.capacity(&r.compactable) }
		s, err := Open(ctx, opts)
		if err != nil {
			return err
		}
		r.store, r.clean = s, false
		if args[0] == "all" {
			err = s.OpenWithAll(ctx)
		} else {
			missing := false
			for _, n := range numbers(args) {
				if !s.Claim(r.put[n]) {
					say("#%d is missing", n)
					missing = true
				}
			}
			err = s.OpenWithClaimed(missing)
		}
		for _, e := range s.Faults() {
			tell(e)
		}
		if err != nil {
			r.store = nil
			return errors.Join(err, s.Close())
		}
	case "close":
		r.store, r.clean = nil, true
		return s.Close()
	case "kill", "cut-power":
		left := r.Disk.Restart(verb == "kill", 0)
		_ = s.Close() // simulate a killed process
		r.store, r.Disk, r.bad.FS = nil, left, left
	case "put", "write": // arguments: a length and block numbers; "write" uses large blocks
		length := scripts.Number(args[0])
		var group []SmallBlock
		for _, n := range numbers(args[1:]) {
			data := dataOf(n, length)
			group, r.put[n] = append(group, SmallBlock{idOf(n), data}), blockOf(idOf(n), data)
			if verb == "write" {
				if _, err := writeFile(s, idOf(n), data); err != nil {
					return err
				}
			}
		}
		if verb == "put" {
			_, err := s.PutAll(ctx, group)
			return err
		}
	case "put-new": // the store chooses the IDs
		var data [][]byte
		for _, n := range numbers(args[1:]) {
			data = append(data, dataOf(n, scripts.Number(args[0])))
		}
		list, err := s.Put(ctx, data...)
		for i, b := range list {
			r.put[numbers(args[1:])[i]] = b
		}
		return err
	case "free":
		var ids []namespace.BlockID
		for _, n := range numbers(args) {
			ids = append(ids, r.id(n))
		}
		return s.Free(ids...)
	case "read": // read the blocks through every API
		for _, n := range numbers(args) {
			r.sayOnce(say, r.readAll(r.put[n], dataOf(n, int(r.put[n].Length))))
		}
	case "read-others": // read with a wrong length, a wrong checksum, and invalid offsets
		for _, n := range numbers(args) {
			b := r.put[n]
			r.sayOnce(say,
				r.readAll(namespace.Block{ID: b.ID, Length: b.Length + 1, CRC: b.CRC}, make([]byte, b.Length+1)))
			r.sayOnce(say, r.readAll(namespace.Block{ID: b.ID, Length: b.Length, CRC: 1}, make([]byte, b.Length)))
			say("%v; %v", s.Read(b, -1, make([]byte, 1), true), s.Read(b, 1, make([]byte, b.Length), true))
		}
	case "examine":
		for _, n := range numbers(args) {
			b, found, err := s.QuarantineIfDamaged(ctx, r.id(n))
			if err != nil || !found || b != r.put[n] {
				say("#%d: found %t, %v", n, found, err)
			}
		}
	case "check":
		read := int64(0)
		err := s.CheckSegments(ctx, tell, func(n int64) { read += n })
		strays, serr := s.StrayFiles()
		say("%d bytes are checked, strays: %v", read, strays)
		return errors.Join(err, serr)
	case "compact": // argument: maximum live bytes per segment
		for n := 0; ; n++ {
			more, err := s.Compact(ctx, int64(scripts.Number(args[0])))
			if err != nil || !more || n > 20 {
				say("%d segments", n)
				return err
			}
		}
	case "room": // arguments: free bytes, bytes in the trash, and compactable bytes
		r.size, r.trash, r.compactable = r.Disk.Used()+int64(scripts.Number(args[0])), int64(scripts.Number(args[1])),
			int64(scripts.Number(args[2]))
		r.Disk.SetCapacity(r.size)
	case "keep-space":
		s.KeepSpaceForCompaction(args[0] == "on")
	case "prepare":
		say("%t", s.PrepareCompaction(int64(scripts.Number(args[0]))))
	case "drop-unused":
		return s.DropUnusedSegment()
	case "empty-trash":
		return s.EmptyTrash()
	case "empty-old-trash": // remove the files that were trashed before now
		return s.EmptyTrashBefore(r.now)
	case "remove-damaged":
		return s.RemoveDamaged()
	case "copy": // copy a small block to its own file, as if that file had reappeared
		b := r.put[scripts.Number(args[0])]
		data := dataOf(scripts.Number(args[0]), int(b.Length))
		f, err := r.Disk.Create(blockName(b.ID))
		must(r.T, err)
		_, err = f.WriteAt(append(data, encodeFooter(b, le.AppendUint32(nil, b.CRC))...), 0)
		must(r.T, err, f.Close())
	case "ruin": // make a page unreadable
		r.bad.ruin(r.File(args[0]), int64(scripts.Number(args[1])))
	default:
		r.T.Fatalf("unknown command %q", verb)
	}
	return nil
}
