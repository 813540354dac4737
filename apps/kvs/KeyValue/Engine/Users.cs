using System.Text;
using Garnet.server;
using Garnet.server.ACL;
using Garnet.server.Auth;
using Garnet.server.Auth.Settings;
using Microsoft.Extensions.Logging;

namespace Rum.KeyValue.Engine;

/// <summary>Who may do what: clients by the engine's list of users, this server itself everything.</summary>
/// <remarks>The engine gets no ACL file: <see cref="Access.UserList"/> reads it.</remarks>
internal sealed class Users(string password) : AclAuthenticationSettings(null, password)
{
    [ThreadStatic]
    private static RespAclCategories[]? s_ownRights;

    /// <summary>
    /// Opens a session that may do what is named, or else everything; the engine asks for its rights while it is made.
    /// </summary>
    public static T OpenOwn<T>(Func<T> open, RespAclCategories[] rights)
    {
        s_ownRights = rights is [] ? [RespAclCategories.All] : rights;
        try
        {
            return open();
        }
        finally
        {
            s_ownRights = null;
        }
    }

    /// <inheritdoc/>
    protected override IGarnetAuthenticator CreateAuthenticatorInternal(StoreWrapper storeWrapper) =>
        s_ownRights is { } rights
            ? new Own(rights, storeWrapper.accessControlList, storeWrapper.logger)
            : new Client(storeWrapper.accessControlList, storeWrapper.logger);

    private sealed class Client(AccessControlList users, ILogger logger) : GarnetACLAuthenticator(users, logger)
    {
        protected override bool AuthenticateInternal(
            UserHandle userHandle,
            ReadOnlySpan<byte> username,
            ReadOnlySpan<byte> password
        )
        {
            User user = userHandle.User;
            if (
                !user.IsEnabled
                || !user.ValidatePassword(ACLPassword.ACLPasswordFromString(Encoding.ASCII.GetString(password)))
            )
                return false;
            _userHandle = userHandle;
            return true;
        }
    }

    private sealed class Own(RespAclCategories[] rights, AccessControlList users, ILogger logger)
        : GarnetACLAuthenticator(users, logger)
    {
        protected override bool AuthenticateInternal(
            UserHandle userHandle,
            ReadOnlySpan<byte> username,
            ReadOnlySpan<byte> password
        )
        {
            var user = new User("rum-kvs") { IsEnabled = true };
            foreach (RespAclCategories category in rights)
                user.AddCategory(category);
            _userHandle = new UserHandle(user);
            return true;
        }
    }
}
