package unprivileged

import "testing"

// RunUnprivileged skips the test, because Windows does not have Unix permissions.
func RunUnprivileged(t *testing.T) bool {
	t.Helper()
	t.Skip("test requires Unix permissions")
	return false
}
