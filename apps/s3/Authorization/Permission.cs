namespace Rum.S3.Authorization;

/// <summary>Something that a caller can be allowed.</summary>
/// <param name="Action">Its name in policies: "s3:GetObject".</param>
/// <param name="Need">Which user rights and ACL grants include it.</param>
internal sealed record Permission(string Action, Need Need)
{
    // Those that an operation can need in addition to its own.
    public static readonly Permission ListBucket = new("s3:ListBucket", Need.List),
        GetObject = new("s3:GetObject", Need.Read),
        PutObject = new("s3:PutObject", Need.Write),
        DeleteObject = new("s3:DeleteObject", Need.Write),
        GetTags = new("s3:GetObjectTagging", Need.Describe),
        PutTags = new("s3:PutObjectTagging", Need.Amend),
        GetRetention = new("s3:GetObjectRetention", Need.Describe),
        PutRetention = new("s3:PutObjectRetention", Need.Amend),
        GetLegalHold = new("s3:GetObjectLegalHold", Need.Describe),
        PutLegalHold = new("s3:PutObjectLegalHold", Need.Configure),
        BypassRetention = new("s3:BypassGovernanceRetention", Need.Configure);

    /// <summary>An upload's ACL. The right to write includes it; a policy must allow it separately.</summary>
    public static readonly Permission PutFirstAcl = new("s3:PutObjectAcl", Need.Write);

    /// <summary>S3 has separate actions for requests that name a version. No ACL lets anyone delete one.</summary>
    public Permission ForVersion =>
        Action switch
        {
            "s3:DeleteObject" => new("s3:DeleteObjectVersion", Need.Amend),
            "s3:GetObject"
            or "s3:GetObjectAttributes"
            or "s3:GetObjectAcl"
            or "s3:PutObjectAcl"
            or "s3:GetObjectTagging"
            or "s3:PutObjectTagging"
            or "s3:DeleteObjectTagging" => new(
                Action.Replace("Object", "ObjectVersion", StringComparison.Ordinal),
                Need
            ),
            _ => this,
        };
}
