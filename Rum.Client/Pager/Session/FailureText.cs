using System.Runtime.CompilerServices;
using Rum.Core;

namespace Rum.Pager.Session;

/// <summary>An interpolated string that costs nothing where its call has not failed.</summary>
[InterpolatedStringHandler]
internal ref struct FailureText
{
    private DefaultInterpolatedStringHandler _text;

    public FailureText(int literalLength, int formattedCount, RumError error, out bool failed)
    {
        failed = error != RumError.None;
        if (failed)
            _text = new(literalLength, formattedCount);
    }

    public void AppendLiteral(string text) => _text.AppendLiteral(text);

    public void AppendFormatted<T>(T value, string? format = null) => _text.AppendFormatted(value, format);

    public string ToStringAndClear() => _text.ToStringAndClear();
}
