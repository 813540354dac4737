using Rum.Core.Wire;

namespace Rum.Core.Council.Codec;

/// <content>Writing the commands about tenants.</content>
public static partial class CommandCodec
{
    private static void WriteTenantCommand(ref SpanWriter to, TenantCommand command)
    {
        switch (command)
        {
            case AdmitTenant it:
                to.U8((byte)Kind.AdmitTenant);
                to.String(it.Name);
                break;
            case BindTenant it:
                to.U8((byte)Kind.BindTenant);
                to.String(it.Name);
                to.U32(it.Number.Value);
                break;
            case RevokeTenantKeys it:
                to.U8((byte)Kind.RevokeTenantKeys);
                to.String(it.Name);
                to.U32(it.Generation);
                break;
            case ImportTenants it:
                to.U8((byte)Kind.ImportTenants);
                to.Bytes(it.State);
                break;
        }
    }
}
