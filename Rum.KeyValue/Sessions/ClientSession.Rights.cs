using Garnet.server;
using Rum.KeyValue.Commands;
using Rum.KeyValue.Engine;
using Rum.KeyValue.Protocol;

namespace Rum.KeyValue.Sessions;

/// <summary>Access checks for commands that the engine never sees.</summary>
internal sealed partial class ClientSession
{
    /// <summary>
    /// Whether the user has a right of the engine, or a rule with the name of a command that the engine lacks; if not,
    /// the reply says so. Subcommands need this form: the engine refuses an unknown one before it checks any right.
    /// </summary>
    public bool MayRun(RespCommand right, string name, ReplyWriter reply)
    {
        if (
            SessionState.MayRun(Engine.Engine, right)
            || SessionState.UserOf(Engine.Engine).User.CustomCommandsAllowed.Contains(name)
        )
            return true;
        reply.Error($"NOPERM this user has no permissions to run the '{name}' command");
        return false;
    }

    // Checked before every command, so that none depends on its own check.
    private static string? RefusalWithoutUser(CommandEntry entry) =>
        entry.Name is "auth" or "hello" or "quit" or "reset" ? null : "NOAUTH Authentication required.";
}
