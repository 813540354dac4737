using Rum.Servers;
using Rum.Silo.Configuration;

namespace Rum.S3;

/// <summary>The settings of <c>rum-s3</c>.</summary>
internal static class S3Setting
{
    /// <summary>The store's name where none is said.</summary>
    public const string Name = "s3";

    /// <summary>The usual port.</summary>
    public const int Port = 9000;

    /// <summary>All of them, in the order of the help.</summary>
    public static SettingGroup Group { get; } =
        ServerSetting.Group(
            S3Program.Name,
            "RUM_S3_",
            Name,
            Port,
            [
                ("region", "text", "The region to report; requests may be signed for any region (default us-east-1)"),
                ("domain", "host,...", "Domains for virtual-hosted-style requests, BUCKET.HOST (default localhost)"),
                ("access-key", "text", "The owner's access key (default: generated and printed at the first start)"),
                ("secret-key", "secret", "The owner's secret key, at least 8 characters"),
                (
                    "keys",
                    "file",
                    "A file of further users, one per line: KEY SECRET BUCKET=read BUCKET=write; "
                        + "* means every bucket, and a user without buckets is an owner"
                ),
            ]
        );
}
