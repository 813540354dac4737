using System.Reflection;
using System.Runtime.CompilerServices;
using Garnet.server;
using Tsavorite.core;

namespace Rum.KeyValue.Engine;

/// <summary>
/// Garnet's private members. Only this class and <see cref="SessionState"/> name them, in static fields and accessors,
/// so that <see cref="Verify"/> finds every one that is missing before a store is opened.
/// </summary>
internal static partial class Internals
{
    /// <summary>The version of Garnet whose behaviour was checked. Directory.Packages.props pins it.</summary>
    public const string Version = "2.2.13";

    private const BindingFlags Members =
        BindingFlags.Instance | BindingFlags.NonPublic | BindingFlags.Public | BindingFlags.DeclaredOnly;

    private static readonly Lazy<int> s_verified = new(BindAll);

    /// <summary>Binds every member, and returns the number of fields and accessors.</summary>
    /// <exception cref="NotSupportedException">Another version of Garnet is loaded, or a member is missing.</exception>
    public static int Verify() => s_verified.Value;

    /// <summary>Compiles the accessors of a type and of its nested types, which binds them.</summary>
    public static int BindAccessors(Type type)
    {
        if (type.IsGenericTypeDefinition)
            return 0;
        RuntimeHelpers.RunClassConstructor(type.TypeHandle);
        MethodInfo[] accessors =
        [
            .. type.GetMethods(BindingFlags.Static | BindingFlags.NonPublic | BindingFlags.Public)
                .Where(static method => method.IsDefined(typeof(UnsafeAccessorAttribute))),
        ];
        RuntimeTypeHandle[] arguments = [.. type.GenericTypeArguments.Select(static one => one.TypeHandle)];
        foreach (MethodInfo accessor in accessors)
            RuntimeHelpers.PrepareMethod(accessor.MethodHandle, arguments);
        return accessors.Length + type.GetFields(BindingFlags.Static | BindingFlags.NonPublic).Count(IsBinding);
    }

    private static bool IsBinding(FieldInfo field) => typeof(MemberInfo).IsAssignableFrom(field.FieldType);

    private static int BindAll()
    {
        string found = typeof(GarnetDatabase).Assembly.GetName().Version!.ToString(3);
        string remedy = $"Reference Microsoft.Garnet {Version} exactly.";
        if (found != Version)
            throw new NotSupportedException($"Garnet {found} is loaded, which RUM does not support. {remedy}");
        try
        {
            return ((Type[])[.. typeof(Internals).GetNestedTypes(BindingFlags.NonPublic), typeof(SessionState)])
                    .Append(typeof(Internals))
                    .Sum(BindAccessors)
                + BindAccessors(typeof(Flush<Empty>))
                + BindAccessors(typeof(Operation<EngineFunctions, EngineAllocator>));
        }
        catch (Exception e) when (e.GetBaseException() is MissingMemberException or TypeLoadException)
        {
            throw new NotSupportedException($"Garnet lacks a member: {e.GetBaseException().Message} {remedy}", e);
        }
    }

    private static Type TypeOf(string name) =>
        typeof(LightEpoch).Assembly.GetType($"Tsavorite.core.{name}", throwOnError: true)!;

    private static FieldInfo FieldOf(Type owner, string name, Type? type = null) =>
        owner.GetField(name, Members) is { } field && (type is null || field.FieldType == type)
            ? field
            : throw new MissingFieldException(owner.Name, name);

    private static MethodInfo MethodOf(Type owner, string name, int parameters) =>
        owner.GetMethods(Members).Where(one => one.Name == name && one.GetParameters().Length == parameters).ToArray()
            is [MethodInfo only]
            ? only
            : throw new MissingMethodException(owner.Name, name);

    // Sets a field of a struct that is itself a field, at any depth.
    private static void SetWithin(object owner, ReadOnlySpan<FieldInfo> path, object value)
    {
        if (path.Length > 1)
        {
            object copy = path[0].GetValue(owner)!;
            SetWithin(copy, path[1..], value);
            value = copy;
        }
        path[0].SetValue(owner, value);
    }
}
