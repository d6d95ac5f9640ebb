package scan

import (
	"context"
	"io"
)

// Rewrite returns an input that yields the contents of another input from the given offset onward,
// as transformed by the callback named read. The result takes ownership of the original input.
func Rewrite(in Input, from int64, read func(io.Reader) io.Reader) Input {
	return &rewrittenInput{
		BufferedStream: NewBufferedStream(read(&inputReader{in: in, off: from})), under: in, from: from,
	}
}

// An inputReader reads an input sequentially from an offset up to its Size, which for a Slice may
// be less than the file's size.
type inputReader struct {
	in  Input
	off int64
}

func (f *inputReader) Read(p []byte) (int, error) {
	if size := f.in.Size(); size >= 0 {
		if f.off >= size {
			return 0, io.EOF
		}
		p = p[:min(int64(len(p)), size-f.off)]
	}
	n, err := f.in.ReadAt(p, f.off)
	f.off += int64(n)
	f.in.Forget(f.off)
	if n > 0 && err == io.EOF { //nolint:errorlint // a wrapped EOF is an error
		err = nil
	}
	return n, err
}

// A rewrittenInput is the stream returned by Rewrite.
type rewrittenInput struct {
	*BufferedStream
	under Input
	from  int64 // offset in the underlying input at which the text starts
}

// linesAbove returns the number of lines before the rewritten text. The result is nonzero only for
// a Slice, since other inputs are rewritten from the start of the file.
func (r *rewrittenInput) linesAbove(ctx context.Context) (int64, error) {
	if _, ok := r.under.(Slice); !ok {
		return 0, nil
	}
	if in, ok := r.under.(NumberedSlice); ok && in.LinesBefore() > 0 {
		return in.LinesBefore(), nil
	}
	return Count(ctx, r.under, '\n', 0, r.from)
}

// Interrupt cancels a read that is blocked on a pipe.
func (r *rewrittenInput) Interrupt() {
	if f, ok := r.under.(interface{ Interrupt() }); ok {
		f.Interrupt()
	}
}

// Close closes the file.
func (r *rewrittenInput) Close() error { return r.under.Close() }
