using System.Text;
using Microsoft.AspNetCore.Http;
using Rum.S3.Http;
using Rum.S3.Signing;
using Rum.S3.Store;

namespace Rum.S3.Operations;

/// <summary>
/// What <c>rum-s3 user</c> asks for at /_/users, where no bucket can be: lists, adds and removes keys, as lines of a
/// file of keys have them.
/// </summary>
internal sealed class UserOperations(ObjectStore store, Keyring keys)
{
    /// <summary>What stands in a bucket's place.</summary>
    public const string Place = "_";

    /// <summary>The path below the host.</summary>
    public const string Path = "/_/users";

    /// <summary>Does what an owner's request asks for.</summary>
    public async Task RunAsync(S3Request request)
    {
        if (request.Caller is not { Key.IsOwner: true })
            throw S3Error.AccessDenied("This operation requires an owner's access key.");
        string[] names = Encoding.UTF8.GetString(request.Key).Split('/', 2);
        if (names[0] != "users")
            throw new S3Error(404, "NoSuchKey", "This endpoint does not exist.");
        switch (request.Method)
        {
            case "GET" when names.Length == 1:
                request.Http.Response.ContentType = "text/plain; charset=utf-8";
                await request.Http.Response.WriteAsync(
                    string.Concat(
                        keys.All.Select(static key =>
                            $"{key.Id} {(key.IsOwner ? "everything" : KeyLine.RightsOf(key))}\n"
                        )
                    )
                );
                break;
            case "POST" when names.Length == 1:
                if (!KeyLine.TryParse(await BodyOf.TextAsync(request), out AccessKey? key, out string error))
                    throw S3Error.InvalidArgument(error);
                CheckFree(key.Id);
                await store.CommitAsync(change =>
                {
                    change.AddUser(key);
                    return true;
                });
                keys.Add(key);
                break;
            case "DELETE" when names.Length == 2:
                CheckFree(names[1]);
                if (!await store.CommitAsync(change => change.RemoveUser(names[1])))
                    throw new S3Error(404, "NoSuchKey", $"There is no user '{names[1]}'.");
                keys.Remove(names[1]);
                request.Http.Response.StatusCode = StatusCodes.Status204NoContent;
                break;
            default:
                throw new S3Error(405, "MethodNotAllowed", "Use GET, POST or DELETE to manage users.");
        }
    }

    private void CheckFree(string id)
    {
        if (keys.IsFixed(id))
            throw new S3Error(
                409,
                "OperationAborted",
                $"'{id}' is the initial access key or comes from the server's settings; change it there."
            );
    }
}
