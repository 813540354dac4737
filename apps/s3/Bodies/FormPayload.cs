using Rum.S3.Http;

namespace Rum.S3.Bodies;

/// <summary>The file of an HTML form, whose end shows only when it comes.</summary>
internal sealed class FormPayload(Stream body, long most, long min, long max) : Payload
{
    private long _read;

    /// <inheritdoc/>
    public override long Length => most;

    /// <inheritdoc/>
    public override bool MayBeShorter => true;

    /// <summary>Whether the reader of a form's parts says by this that it can't be read.</summary>
    public static bool IsBrokenForm(Exception e) =>
        e is InvalidDataException or (IOException and not Microsoft.AspNetCore.Http.BadHttpRequestException);

    /// <inheritdoc/>
    public override async ValueTask<int> ReadAsync(Memory<byte> to, CancellationToken cancellation)
    {
        int bytes;
        try
        {
            bytes = await body.ReadAsync(to, cancellation);
        }
        catch (Exception e) when (IsBrokenForm(e))
        {
            throw new S3Error(400, "IncompleteBody", $"The form is truncated inside its file: {e.Message}");
        }
        _read += bytes;
        if (_read > max)
            throw new S3Error(
                400,
                "EntityTooLarge",
                $"Your proposed upload exceeds the maximum allowed size of {max} bytes."
            );
        if (bytes == 0 && !to.IsEmpty && _read < min)
            throw new S3Error(
                400,
                "EntityTooSmall",
                $"Your proposed upload has {_read} bytes; the policy requires at least {min}."
            );
        return bytes;
    }
}
