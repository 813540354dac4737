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
        if (!sender.IsTenant || row.Access == Access.Tenant || row.IsOpenTo(sender, message))
            return null;
        if (row.Access == Access.Session && row.SessionOf(message) is { Value: not 0 } session)
            return sender.MaySpeakFor(session) ? null : $"{session} belongs to another tenant.";
        return $"{name} is only for operators, and this is a tenant key. "
            + "Generate an operator key with: rum key operator";
    }

    /// <summary>Limits an allowed request to its sender: a tenant owns the sessions that it opens.</summary>
    public static CouncilRequest As(KeyOwner sender, CouncilRequest request) =>
        request switch
        {
            CommandRequest { Command: OpenSession open } command when sender.IsTenant => command with
            {
                Command = open with { Owner = sender },
            },
            ShowSegment show when !sender.MaySeeNameOf(show.Segment) => show with { WithTags = false },
            _ => request,
        };

    /// <summary>Removes from an answer what its receiver must not see: other tenants' lost segments.</summary>
    public static CouncilAnswer For(KeyOwner receiver, CouncilAnswer answer) =>
        receiver.IsTenant && answer is StatusAnswer { Status: { Details.Recovery: not null } status } it
            ? it with
            {
                Status = status with { Details = status.Details with { Recovery = null } },
            }
            : answer;
}
