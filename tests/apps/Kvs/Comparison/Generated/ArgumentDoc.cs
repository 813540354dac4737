namespace Rum.Tests;

/// <summary>An argument as COMMAND DOCS describes it: a value, an option, a choice or a block of others.</summary>
internal sealed record ArgumentDoc(string Name, string Type, string? Token, string[] Flags, ArgumentDoc[] Parts)
{
    public IEnumerable<ArgumentDoc> WithParts => Parts.SelectMany(static part => part.WithParts).Prepend(this);

    public static ArgumentDoc[] AllOf(RespValue owner) =>
        [
            .. (owner["arguments"]?.Items ?? []).Select(static one => new ArgumentDoc(
                one["name"]!.Text,
                one["type"]!.Text,
                one["token"]?.Text,
                [.. (one["flags"]?.Items ?? []).Select(static flag => flag.Text)],
                AllOf(one)
            )),
        ];
}
