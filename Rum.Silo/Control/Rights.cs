using Rum.Core;
using Rum.Core.Council;
using Rum.Core.Council.Codec;

namespace Rum.Silo.Control;

/// <summary>
/// Authorizes a request by its row in <see cref="RequestRows"/> or <see cref="CommandRows"/>. The state machine checks
/// who owns a segment.
/// </summary>
internal static class Rights
{
    /// <summary>Why a request is refused; null if it is allowed.</summary>
    public static string? Objection(KeyOwner sender, CouncilRequest request)
    {
        if (sender.IsSilos)
            return null;
        (Row row, object message) = RequestRows.Find(request);
        string name = ((request as CommandRequest)?.Command ?? message).GetType().Name;
        if (row.Access <= Access.Silo)
            return $"{name} is only for silos: it needs the cluster's root key.";
        if (!sender.IsTenant || row.Access >= Access.Own || row.IsOpenTo(sender, message))
            return null;
        if (row.Access == Access.Session && row.SessionOf(message) is { Value: not 0 } session)
            return sender.MaySpeakFor(session) ? null : $"{session} belongs to another tenant.";
        return message is Free or SetCopies
            ? "a tenant can change only the segments that it owns. Ask the owner or an operator."
            : $"{name} is only for operators, and this is a tenant key. "
                + "Ask an operator; rum key operator makes such a key from the root key";
    }

    /// <summary>Limits an allowed request to its sender: a tenant acts as itself, and sees only its own.</summary>
    public static CouncilRequest As(KeyOwner sender, CouncilRequest request) =>
        request switch
        {
            _ when !sender.IsTenant => request,
            CommandRequest { Command: OpenSession open } it => it with { Command = open with { Owner = sender } },
            CommandRequest { Command: SetGrant grant } it => it with { Command = grant with { Owner = sender } },
            _ when RequestRows.Find(request).Row.Access == Access.Own => request with { Asker = sender },
            _ => request,
        };
}
