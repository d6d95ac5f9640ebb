// Package infer infers the type of a column from its text, in the same way for every format. It
// chooses the narrowest type that represents all sampled values without losing digits.
//
// # Guesses
//
// Package connect/csv/layout detects the layout of a CSV file. Text that the fast reader does not
// support is normalized as a single stream. Types are inferred from a sample (scan.Format.Infer).
// If a reader later finds data that contradicts these guesses, it fails with connect.ErrGuess, and
// engine/wrong_guesses.go replans the statement using the whole source. While replanning is still
// possible, engine/statement_result.go buffers the first rows of the result. On a cluster, the
// error is dag.ErrChanged, which indicates a wrong guess if no file has changed. connect.Reading
// carries the detected properties of the text along with the stage graph.
package infer
