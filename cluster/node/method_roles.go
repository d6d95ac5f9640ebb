package node

import (
	"github.com/rainsql/rainsql/cluster/api"
	"github.com/rainsql/rainsql/cluster/identity"
	"github.com/rainsql/rainsql/cluster/link"
)

// leastRole returns the minimum role required to call a method on the cluster port. The role is
// checked before the request is read, and a handler may require a higher role depending on the
// request. Methods that are not listed cannot be called.
func leastRole(method string) (role identity.Role, known bool) {
	switch method {
	case api.Coordinator_Propose_FullMethodName, // see requiredRole
		api.Coordinator_Read_FullMethodName,
		api.Node_Status_FullMethodName,
		api.Files_Open_FullMethodName,
		api.Files_Pin_FullMethodName,
		api.Files_OpenMany_FullMethodName,
		api.Files_Whole_FullMethodName,
		api.Files_Read_FullMethodName,
		api.Files_Names_FullMethodName,
		api.Files_Locate_FullMethodName,
		api.Files_Usage_FullMethodName,
		api.Files_Held_FullMethodName,
		api.Jobs_Run_FullMethodName, // the plan may require a higher role
		api.Jobs_Show_FullMethodName,
		api.Jobs_Tasks_FullMethodName,
		api.Logs_Grep_FullMethodName,
		api.Logs_Own_FullMethodName,
		api.Logs_Metrics_FullMethodName,
		api.Streams_List_FullMethodName:
		return identity.Read, true
	case api.Files_Stage_FullMethodName,
		api.Files_Ensure_FullMethodName,
		api.Files_Append_FullMethodName,
		api.Files_Merge_FullMethodName,
		api.Files_Check_FullMethodName,
		api.Jobs_Cancel_FullMethodName,
		api.Streams_Create_FullMethodName,
		api.Streams_Control_FullMethodName:
		return identity.Write, true
	case api.Coordinator_Lead_FullMethodName,
		api.Files_StageLocal_FullMethodName,
		api.Jobs_Kill_FullMethodName:
		return identity.Admin, true
	case api.Coordinator_Join_FullMethodName,
		api.Coordinator_CopyState_FullMethodName,
		api.Node_Meet_FullMethodName,
		api.Blocks_Put_FullMethodName,
		api.Blocks_PutSmall_FullMethodName,
		api.Blocks_Get_FullMethodName,
		api.Blocks_Fetch_FullMethodName,
		api.Blocks_Have_FullMethodName,
		api.Blocks_MayFree_FullMethodName,
		api.Blocks_Usage_FullMethodName,
		api.Blocks_List_FullMethodName,
		api.Blocks_Check_FullMethodName,
		api.Workers_Run_FullMethodName,
		api.Workers_RunUnlogged_FullMethodName,
		api.Workers_Jobs_FullMethodName,
		api.Workers_SlotUse_FullMethodName,
		api.Workers_Take_FullMethodName,
		api.Workers_Count_FullMethodName,
		api.Workers_Left_FullMethodName,
		api.Workers_Tasks_FullMethodName,
		api.Workers_Kill_FullMethodName,
		link.Carry:
		return identity.Node, true
	}
	return identity.None, false
}
