using Rum.Core.Wire;

namespace Rum.Core.Council.Codec;

/// <content>Reading a command.</content>
internal static partial class CommandCodec
{
    /// <summary>Reads a command; null when the bytes are none.</summary>
    public static Command? Read(ref SpanReader from)
    {
        var kind = (Kind)from.U8();
        if (kind != Kind.Tagged)
            return Read(kind, ref from);
        if (
            TagCodec.Read(ref from) is { } tag
            && Read((Kind)from.U8(), ref from) is { } command
            && command.TaggedKey != UInt128.Zero
        )
            return command with { Tag = tag };
        from.Fail();
        return null;
    }

    private static Command? Read(Kind kind, ref SpanReader from)
    {
        Command? command = kind switch
        {
            Kind.Join => ViewCodec.ReadMember(ref from) is { } member ? new Join(member) : null,
            Kind.Leave => new Leave(new SiloId(from.U16()), new Incarnation(from.U64())),
            Kind.Dropped => new Dropped(new SiloId(from.U16()), new Incarnation(from.U64()), from.U64()),
            Kind.Suspect => new Suspect(new SiloId(from.U16()), new Incarnation(from.U64())),
            Kind.SuspectTogether => new SuspectTogether(ReadIncarnations(ref from)),
            Kind.Resume => new Resume(new SiloId(from.U16()), new Incarnation(from.U64())),
            Kind.Drain => new Drain(new SiloId(from.U16()), from.Bool()),
            Kind.CaughtUp => new CaughtUp(
                new SiloId(from.U16()),
                new Incarnation(from.U64()),
                new ShardId(from.U16()),
                from.U32()
            ),
            Kind.Configure => new Configure(CopiesCodec.Read(ref from, out bool racks), racks),
            Kind.Secure => new Secure((SecurityRule)from.UpTo((byte)SecurityRule.Require)),
            Kind.RaiseLevel => new RaiseLevel(from.UpTo(FeatureLevel.Supported)),
            Kind.SetPlane => new SetPlane(PlaneCodec.ReadChoice(ref from)),
            Kind.PutMembershipRow => new PutMembershipRow(PlaneCodec.ReadRow(ref from), from.U64(), (int)from.U32()),
            Kind.TouchMembershipRow => new TouchMembershipRow(PlaneCodec.ReadKey(ref from), from.I64()),
            Kind.RemoveMembershipRows => new RemoveMembershipRows(RecoveryCodec.ReadNumbers(ref from)),
            Kind.AdmitTenant => new AdmitTenant(from.String()),
            Kind.BindTenant => new BindTenant(from.String(), new KeyOwner(from.U32())),
            Kind.RevokeTenantKeys => new RevokeTenantKeys(from.String(), from.U32()),
            Kind.ImportTenants => new ImportTenants(from.Bytes().ToArray()),
            Kind.PermitStop => new PermitStop(new SiloId(from.U16()), new Incarnation(from.U64())),
            Kind.PermitAllStops => new PermitAllStops(),
            Kind.ExpireStop => new ExpireStop(new SiloId(from.U16()), from.U64()),
            Kind.ReserveSparse => new ReserveSparse(
                new SiloId(from.U16()),
                new Incarnation(from.U64()),
                from.U64(),
                from.I64(),
                from.I64()
            ),
            Kind.CaughtUpTogether => CatchUpCodec.Read(ref from),
            Kind.DeclineRepairs => new DeclineRepairs(RecoveryCodec.ReadLife(ref from), from.U64(), from.Bool()),
            Kind.BypassSilo => new BypassSilo(new SiloId(from.U16())),
            Kind.LimitSilo => new LimitSilo(new SiloId(from.U16()), from.I64()),
            Kind.OfferMemory => new OfferMemory(RecoveryCodec.ReadLife(ref from), from.I64(), from.Bool()),
            Kind.RelieveSilo => ReliefCodec.Read(ref from),
            Kind.SetQuota => new SetQuota(from.String(), QuotaCodec.Read(ref from)),
            Kind.OpenSession => new OpenSession(from.U128(), from.String(), from.String(), (int)from.U32()),
            Kind.OpenOwnedSession => new OpenSession(from.U128(), from.String(), from.String(), (int)from.U32())
            {
                Owner = ReadTenant(ref from),
            },
            Kind.CloseSession => new CloseSession(new SessionId(from.U64())),
            Kind.ForceCloseSession => new CloseSession(new SessionId(from.U64())) { IsForced = true },
            Kind.RevokeSegment => new RevokeSegment(new SessionId(from.U64()), new SegmentId(from.U64())),
            Kind.Expire => new Expire(new SessionId(from.U64()), from.U64()),
            Kind.Allocate => ReadAllocate(ref from),
            Kind.Open => new Open(
                new SessionId(from.U64()),
                from.U128(),
                (OpenMode)from.UpTo((byte)OpenMode.WriteElseRead)
            ),
            Kind.Close => new Close(new SessionId(from.U64()), new SegmentId(from.U64())),
            Kind.Resize => new Resize(new SessionId(from.U64()), new SegmentId(from.U64()), from.I64()),
            Kind.ChargeExtents => new ChargeExtents(
                new SessionId(from.U64()),
                new SegmentId(from.U64()),
                from.I64(),
                (int)from.U32(),
                from.Bool()
            ),
            Kind.Free => new Free(new SessionId(from.U64()), new SegmentId(from.U64()), from.U128()),
            Kind.BeginClone => new BeginClone(new SessionId(from.U64()), new SegmentId(from.U64()), from.U128()),
            Kind.CommitClone => new CommitClone(new SessionId(from.U64()), new SegmentId(from.U64()), from.U128()),
            Kind.OfferSeat => new OfferSeat(new SiloId(from.U16()), new Incarnation(from.U64()), from.U64()),
            Kind.ChangeCouncil => new ChangeCouncil(from.U64(), RecoveryCodec.ReadNumbers(ref from)),
            Kind.LimitCouncil => new LimitCouncil(from.U8()),
            Kind.BeginSnapshot => new BeginSnapshot(from.String(), from.I64()),
            Kind.CutSnapshot => new CutSnapshot(from.U64(), from.U64(), from.U64(), from.U64(), from.U32()),
            Kind.SavedSnapshot => new SavedSnapshot(
                from.U64(),
                new SiloId(from.U16()),
                new Incarnation(from.U64()),
                from.I64(),
                from.I64()
            ),
            Kind.FailSnapshot => new FailSnapshot(from.U64(), from.String()),
            Kind.DeleteSnapshot => new DeleteSnapshot(from.U64()),
            Kind.BeginRestore => new BeginRestore(from.Bool(), from.U32()),
            Kind.OpenRestore => new OpenRestore(new SessionId(from.U64()), from.String(), from.I64(), from.Bool()),
            Kind.RestoreSegment => new RestoreSegment(ReadAllocate(ref from)),
            Kind.RestoreOwnedSegment => new RestoreSegment(ReadAllocate(ref from)) { Owner = ReadTenant(ref from) },
            Kind.FreeForRestore => new FreeForRestore(new SessionId(from.U64()), new SegmentId(from.U64())),
            Kind.ReportRestore => new ReportRestore(new SessionId(from.U64()), from.U8()),
            Kind.CommitRestore => new CommitRestore(new SessionId(from.U64())),
            var other => VersionCodec.Read((byte)other, ref from) ?? RecoveryCodec.ReadCommand((byte)other, ref from),
        };
        if (command is null)
            from.Fail();
        return from.Failed ? null : command;
    }

    private static Allocate ReadAllocate(ref SpanReader from) =>
        new(
            new SessionId(from.U64()),
            from.U128(),
            from.I64(),
            from.U8(),
            (SegmentFlags)from.U16(),
            ReadSilos(ref from)
        );

    private static KeyOwner ReadTenant(ref SpanReader from)
    {
        var tenant = new KeyOwner(from.U32());
        if (!tenant.IsTenant)
            from.Fail();
        return tenant;
    }

    private static SiloLife[] ReadIncarnations(ref SpanReader from)
    {
        var incarnations = new SiloLife[from.Count(sizeof(ushort) + sizeof(ulong))];
        for (int i = 0; i < incarnations.Length; i++)
            incarnations[i] = new SiloLife(new SiloId(from.U16()), new Incarnation(from.U64()));
        return incarnations;
    }
}
