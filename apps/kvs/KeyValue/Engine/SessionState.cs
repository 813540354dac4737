using System.Runtime.CompilerServices;
using Garnet.server;
using Garnet.server.ACL;

namespace Rum.KeyValue.Engine;

/// <summary>What the engine's sessions know of their clients, which no command hands to another session.</summary>
internal static class SessionState
{
    private const string Session = "Garnet.server.RespServerSession, Garnet.server";

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_userHandle")]
    public static extern ref UserHandle UserOf([UnsafeAccessorType(Session)] object session);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "SetUserHandle")]
    public static extern void SetUser([UnsafeAccessorType(Session)] object session, UserHandle user);

    /// <summary>What knows whose keys are whose; null: there is no cluster.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "clusterSession")]
    public static extern ref IClusterSession? ClusterOf([UnsafeAccessorType(Session)] object session);

    /// <summary>For how many commands a cluster's ASKING still holds.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_SessionAsking")]
    public static extern byte AskingOf([UnsafeAccessorType(Session)] object session);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "set_SessionAsking")]
    public static extern void SetAsking([UnsafeAccessorType(Session)] object session, byte commands);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "UpdateRespProtocolVersion")]
    public static extern void SetProtocol([UnsafeAccessorType(Session)] object session, byte version);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "CheckACLPermissions")]
    public static extern bool MayRun([UnsafeAccessorType(Session)] object session, RespCommand command);

    /// <summary>The database that is selected.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "activeDbId")]
    public static extern ref int DatabaseOf([UnsafeAccessorType(Session)] object session);

    /// <summary>What CLIENT ID says.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_Id")]
    public static extern long IdOf([UnsafeAccessorType(Session)] object session);

    /// <summary>What PING, CLIENT LIST and CLIENT KILL go by.</summary>
    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "isSubscriptionSession")]
    public static extern ref bool IsSubscribed([UnsafeAccessorType(Session)] object session);
}
