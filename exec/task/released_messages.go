package task

// columnsChangedReason is part of the protocol: release 993fb5a recognizes this error only by its
// text. Do not reword it.
const columnsChangedReason = "columns changed between planning and reading"
