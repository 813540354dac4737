using System.Reflection;
using Garnet.server;

namespace Rum.KeyValue.Engine;

/// <summary>Members that the engine's objects don't make public. Check their users at each upgrade.</summary>
internal static class Internals
{
    public const BindingFlags Members = BindingFlags.Instance | BindingFlags.NonPublic | BindingFlags.Public;

    public static object Field(object owner, string name) => owner.GetType().GetField(name, Members)!.GetValue(owner)!;

    public static void Set(object owner, string name, object value) =>
        owner.GetType().GetField(name, Members)!.SetValue(owner, value);

    /// <summary>What keeps the pages of a database's log.</summary>
    public static object AllocatorOf(GarnetDatabase database) => Field(database.Store, "hlogBase");
}
