global using EngineAllocator = Tsavorite.core.ObjectAllocator<Tsavorite.core.StoreFunctions<
    Garnet.common.GarnetKeyComparer,
    Garnet.server.GarnetRecordTriggers
>>;
global using EngineFunctions = Tsavorite.core.StoreFunctions<
    Garnet.common.GarnetKeyComparer,
    Garnet.server.GarnetRecordTriggers
>;
global using EngineLogAccessor = Tsavorite.core.LogAccessor<
    Tsavorite.core.StoreFunctions<Garnet.common.GarnetKeyComparer, Garnet.server.GarnetRecordTriggers>,
    Tsavorite.core.ObjectAllocator<Tsavorite.core.StoreFunctions<
        Garnet.common.GarnetKeyComparer,
        Garnet.server.GarnetRecordTriggers
    >>
>;
global using EnginePages = Tsavorite.core.AllocatorBase<
    Tsavorite.core.StoreFunctions<Garnet.common.GarnetKeyComparer, Garnet.server.GarnetRecordTriggers>,
    Tsavorite.core.ObjectAllocator<Tsavorite.core.StoreFunctions<
        Garnet.common.GarnetKeyComparer,
        Garnet.server.GarnetRecordTriggers
    >>
>;
global using EngineScanSession = Tsavorite.core.ClientSession<
    Tsavorite.core.ITsavoriteScanIterator,
    Tsavorite.core.Empty,
    Tsavorite.core.Empty,
    Tsavorite.core.Empty,
    Rum.KeyValue.Engine.NoFunctions,
    Tsavorite.core.StoreFunctions<Garnet.common.GarnetKeyComparer, Garnet.server.GarnetRecordTriggers>,
    Tsavorite.core.ObjectAllocator<Tsavorite.core.StoreFunctions<
        Garnet.common.GarnetKeyComparer,
        Garnet.server.GarnetRecordTriggers
    >>
>;
global using EngineStore = Tsavorite.core.TsavoriteKV<
    Tsavorite.core.StoreFunctions<Garnet.common.GarnetKeyComparer, Garnet.server.GarnetRecordTriggers>,
    Tsavorite.core.ObjectAllocator<Tsavorite.core.StoreFunctions<
        Garnet.common.GarnetKeyComparer,
        Garnet.server.GarnetRecordTriggers
    >>
>;
global using EngineTracker = Tsavorite.core.LogSizeTracker<
    Tsavorite.core.StoreFunctions<Garnet.common.GarnetKeyComparer, Garnet.server.GarnetRecordTriggers>,
    Tsavorite.core.ObjectAllocator<Tsavorite.core.StoreFunctions<
        Garnet.common.GarnetKeyComparer,
        Garnet.server.GarnetRecordTriggers
    >>
>;
