using System.Xml.Linq;
using Rum.S3.Http;
using Rum.S3.Routing;

namespace Rum.S3.Operations;

/// <summary>
/// A bucket's ownership controls. All users belong to one account, so the two values that leave ACLs on mean the same.
/// </summary>
internal static class Ownership
{
    public static readonly XmlShape Shape = new("OwnershipControls(Rule(ObjectOwnership))");

    /// <summary>The document for a header's value; null: there is none.</summary>
    public static string? FromHeader(string? value)
    {
        if (value is null)
            return null;
        var document = new XElement(Shape.Name, new XElement("Rule", new XElement("ObjectOwnership", value)));
        Check(document);
        return XmlText.Write(document);
    }

    /// <summary>Refuses any other value.</summary>
    public static void Check(XElement document)
    {
        string? value = document.Element("Rule")?.Element("ObjectOwnership")?.Value;
        if (value == "BucketOwnerEnforced")
            throw S3Error.NotImplemented("The object ownership BucketOwnerEnforced");
        if (value is not ("BucketOwnerPreferred" or "ObjectWriter"))
            throw S3Error.InvalidArgument("The object ownership must be BucketOwnerPreferred or ObjectWriter.");
    }
}
