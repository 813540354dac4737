using System.Reflection;
using System.Reflection.Emit;
using System.Text.RegularExpressions;
using Rum.Core;
using Rum.FastPath.Frames;
using Rum.Pager;

namespace Rum.Unit.FastPath;

/// <summary>
/// Only the typed views use the fields of <see cref="FrameHeader"/> whose meaning depends on the message. The rule
/// reads compiled code, because many other types have a Slot, a Page or a Count.
/// </summary>
public sealed unsafe partial class FrameViewRuleTests
{
    private const BindingFlags Declared =
        BindingFlags.DeclaredOnly
        | BindingFlags.Instance
        | BindingFlags.Static
        | BindingFlags.Public
        | BindingFlags.NonPublic;

    private static readonly Assembly[] Libraries = [typeof(FrameHeader).Assembly, typeof(PagerOptions).Assembly];

    private static readonly string[] Ambiguous =
    [
        .. typeof(HeaderOffsets).GetFields().Select(static offset => offset.Name),
        $"get_{nameof(FrameHeader.PageVersion)}",
    ];

    private static readonly Dictionary<short, OpCode> Codes = typeof(OpCodes)
        .GetFields()
        .Select(static field => (OpCode)field.GetValue(null)!)
        .ToDictionary(static code => code.Value);

    [Fact]
    public void No_code_outside_the_views_uses_an_ambiguous_field()
    {
        string found = string.Join(
            '\n',
            Libraries
                .SelectMany(static library => library.GetTypes())
                .Except([typeof(FrameHeader), .. FrameViewTests.Views])
                .SelectMany(AmbiguousUses)
        );
        Assert.True(found.Length == 0, $"Use the message's view in Rum.FastPath/Frames/Views instead:\n{found}");
    }

    [Fact]
    public void Each_kind_of_direct_use_is_found() =>
        Assert.Equal(
            [
                "Offender.Address: Slot",
                "Offender.Load: Confirmed",
                "Offender.Store: Page",
                "Offender.Version: get_PageVersion",
            ],
            AmbiguousUses(typeof(Offender)).Order(StringComparer.Ordinal)
        );

    /// <summary>So the libraries that the rule reads are all that need it.</summary>
    [Fact]
    public void No_other_product_code_handles_headers()
    {
        string[] users =
        [
            .. from pattern in (string[])["Rum.*", "apps"]
            from folder in Directory.GetDirectories(Repository.Root, pattern)
            from file in Directory.GetFiles(folder, "*.cs", SearchOption.AllDirectories)
            where HeaderUse().IsMatch(File.ReadAllText(file))
            select Path.GetRelativePath(Repository.Root, file),
        ];
        Assert.NotEmpty(users);
        Assert.All(users, static file => Assert.Matches("^Rum.(FastPath|Client/Pager)/", file));
    }

    private static IEnumerable<string> AmbiguousUses(Type type) =>
        from method in type.GetMembers(Declared).OfType<MethodBase>()
        from member in MembersUsedBy(method)
        where member.DeclaringType == typeof(FrameHeader) && Ambiguous.Contains(member.Name)
        select $"{type.Name}.{method.Name}: {member.Name}";

    private static IEnumerable<MemberInfo> MembersUsedBy(MethodBase method)
    {
        byte[] il = method.GetMethodBody()?.GetILAsByteArray() ?? [];
        for (int at = 0; at < il.Length; )
        {
            OpCode code = Codes[il[at] == 0xFE ? (short)(0xFE00 | il[at + 1]) : il[at]];
            at += code.Size;
            if (code.OperandType is OperandType.InlineField or OperandType.InlineMethod)
                yield return method.Module.ResolveMember(
                    BitConverter.ToInt32(il, at),
                    method.DeclaringType!.GetGenericArguments(),
                    method.IsGenericMethod ? method.GetGenericArguments() : null
                )!;
            at += code.OperandType switch
            {
                OperandType.InlineNone => 0,
                OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar => 1,
                OperandType.InlineVar => 2,
                OperandType.InlineI8 or OperandType.InlineR => 8,
                OperandType.InlineSwitch => 4 + (4 * BitConverter.ToInt32(il, at)),
                _ => 4,
            };
        }
    }

    [GeneratedRegex(@"\bFrameHeader\b(?!\.Size\b)")]
    private static partial Regex HeaderUse();

    private static class Offender
    {
        public static ulong Load(CloneRequest* clone) => clone->Header.Confirmed;

        public static void Store(ref FrameHeader header) => header.Page = 1;

        public static uint* Address(FrameHeader* header) => &header->Slot;

        public static PageVersion Version(FrameHeader header) => header.PageVersion;

        public static ulong Allowed(CloneRequest* clone) => clone->SourceSegment + clone->Header.Session;
    }
}
