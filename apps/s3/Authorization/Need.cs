namespace Rum.S3.Authorization;

/// <summary>Who may perform an action besides owners and those whom the bucket's policy allows.</summary>
internal enum Need
{
    /// <summary>Users who may read, and grantees of READ on the bucket.</summary>
    List,

    /// <summary>Users who may read, and grantees of READ on the object.</summary>
    Read,

    /// <summary>Users who may read.</summary>
    Describe,

    /// <summary>Users who may write, and grantees of WRITE on the bucket.</summary>
    Write,

    /// <summary>Users who may write.</summary>
    Amend,

    /// <summary>Grantees of READ_ACP on the bucket or object.</summary>
    ReadAcl,

    /// <summary>Grantees of WRITE_ACP on the bucket or object.</summary>
    WriteAcl,

    /// <summary>No one else.</summary>
    Configure,

    /// <summary>No one else, and the policy cannot allow it to an anonymous request.</summary>
    Policy,

    /// <summary>No one else, and no policy can allow it.</summary>
    Own,

    /// <summary>The operation itself checks each object or bucket.</summary>
    Each,
}
