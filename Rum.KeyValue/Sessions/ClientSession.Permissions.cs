using Rum.KeyValue.Access;
using Rum.KeyValue.Commands;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Sessions;

/// <summary>Key and channel patterns. Every path from a client or a script to the engine checks them.</summary>
internal sealed partial class ClientSession
{
    /// <summary>The error for a command whose keys or channels the user may not use; otherwise null.</summary>
    public string? RefusalOf(CommandEntry entry, CommandFrame command) =>
        SessionState.UserOf(Engine.Engine)?.User is ScopedUser { IsRestricted: true } user
            ? Permissions.RefusalOf(user, entry, command)
            : null;
}
