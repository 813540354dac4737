using System.Collections;
using System.Reflection;
using System.Security.Cryptography;
using System.Text;

namespace Rum.Tests.Unit.Core;

/// <summary>A hash of which field of a message has which value.</summary>
internal static class MessageDigest
{
    public static string Of(object message) =>
        Convert.ToHexStringLower(
            SHA256.HashData(Encoding.UTF8.GetBytes(string.Join(' ', Leaves("", message).Order(StringComparer.Ordinal))))
        )[..12];

    public static IEnumerable<string> Leaves(string name, object? value) =>
        value switch
        {
            null or false or "" => [],
            string or Enum or Guid or UInt128 or IConvertible => [FormattableString.Invariant($"{name}={value}")],
            IEnumerable items => items.Cast<object>().SelectMany(item => Leaves(name, item)),
            _ => FieldsOf(value.GetType())
                .SelectMany(field => Leaves($"{name.Split('.')[^1]}.{field.Name}", field.GetValue(value))),
        };

    private static IEnumerable<FieldInfo> FieldsOf(Type? type) =>
        type is null
            ? []
            : type.GetFields(
                    BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly
                )
                .Concat(FieldsOf(type.BaseType));
}
