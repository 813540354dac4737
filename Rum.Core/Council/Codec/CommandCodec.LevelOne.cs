using Rum.Core.Wire;

namespace Rum.Core.Council.Codec;

/// <content>Writing the commands that feature level 1 added.</content>
internal static partial class CommandCodec
{
    private static void WriteLevelOneCommand(ref SpanWriter to, Command command)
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
            case PermitStop it:
                to.U8((byte)Kind.PermitStop);
                to.U16(it.Silo.Value);
                to.U64(it.Incarnation.Value);
                break;
            case PermitAllStops:
                to.U8((byte)Kind.PermitAllStops);
                break;
            case ExpireStop it:
                to.U8((byte)Kind.ExpireStop);
                to.U16(it.Silo.Value);
                to.U64(it.GrantedIn);
                break;
            case ReserveSparse it:
                to.U8((byte)Kind.ReserveSparse);
                to.U16(it.Silo.Value);
                to.U64(it.Incarnation.Value);
                to.U64(it.Sequence);
                to.I64(it.Used);
                to.I64(it.Wanted);
                break;
            case SetPlane it:
                to.U8((byte)Kind.SetPlane);
                PlaneCodec.Write(ref to, it.Choice);
                break;
            case PutMembershipRow it:
                to.U8((byte)Kind.PutMembershipRow);
                PlaneCodec.Write(ref to, it.Row);
                to.U64(it.ReplacedTag);
                to.U32((uint)it.TableVersion);
                break;
            case TouchMembershipRow it:
                to.U8((byte)Kind.TouchMembershipRow);
                to.String(it.Key);
                to.I64(it.AliveTicks);
                break;
            case RemoveMembershipRows it:
                to.U8((byte)Kind.RemoveMembershipRows);
                RecoveryCodec.WriteNumbers(ref to, it.Tags);
                break;
            case BeginClone it:
                to.U8((byte)Kind.BeginClone);
                to.U64(it.Session.Value);
                to.U64(it.Source.Value);
                to.U128(it.Key);
                break;
            case CommitClone it:
                to.U8((byte)Kind.CommitClone);
                to.U64(it.Session.Value);
                to.U64(it.Segment.Value);
                to.U128(it.Key);
                break;
            case ImportTenants it:
                to.U8((byte)Kind.ImportTenants);
                to.Bytes(it.State);
                break;
        }
    }
}
