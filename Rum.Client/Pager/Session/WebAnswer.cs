using System.Text;

namespace Rum.Pager.Session;

/// <summary>What a <see cref="WebListener"/> answers.</summary>
internal sealed record WebAnswer(string Text, string Type = WebAnswer.Plain, string Status = WebAnswer.Ok)
{
    public const string Plain = "text/plain; charset=utf-8",
        Json = "application/json",
        Prometheus = "text/plain; version=0.0.4; charset=utf-8";

    public const string Ok = "200 OK",
        NotFound = "404 Not Found",
        Unavailable = "503 Service Unavailable";

    /// <summary>As it is sent.</summary>
    public byte[] ToBytes() =>
        Encoding.UTF8.GetBytes(
            $"HTTP/1.1 {Status}\r\nContent-Type: {Type}\r\nContent-Length: {Encoding.UTF8.GetByteCount(Text)}\r\n"
                + $"Connection: close\r\n\r\n{Text}"
        );
}
