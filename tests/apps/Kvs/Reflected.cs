using System.Reflection;

namespace Rum.Tests;

/// <summary>Private members of the engine that only tests use.</summary>
internal static class Reflected
{
    public const BindingFlags Members = BindingFlags.Instance | BindingFlags.NonPublic | BindingFlags.Public;

    public static object Field(object owner, string name) => owner.GetType().GetField(name, Members)!.GetValue(owner)!;
}
