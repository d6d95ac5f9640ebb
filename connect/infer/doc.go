// Package infer infers the type of a column from its text, in the same way for every format. It
// chooses the narrowest type that represents all sampled values without losing digits.
//
// # Guesses
//
// The layout and the column types of a file are guessed before it is read. Package
// connect/csv/layout detects the layout of a CSV file, and scan.Format.Infer infers the types from
// a sample. Text that the fast reader does not support is normalized as a single stream.
//
// If a reader finds data that contradicts a guess, it returns connect.ErrGuess, and the engine
// plans the statement again using the whole source (engine/wrong_guesses.go). To allow this, the
// engine buffers the first rows of the result (engine/statement_result.go).
//
// On a cluster, the guesses are sent with the stage graph in a connect.Reading, and the reader
// returns dag.ErrChanged instead of connect.ErrGuess. If no file has changed, that error is treated
// as a wrong guess.
package infer
