#!/bin/sh
# Builds librum-preload.so without the features of userfaultfd that came after Linux 6.1. usage: ROOT FOLDER
exec gcc -std=gnu11 -O2 -fPIC -fvisibility=hidden -fno-builtin -fno-stack-protector -mgeneral-regs-only \
    -U_FORTIFY_SOURCE -DNEWER_FEATURES=0 -shared -Wl,-z,now,-e,pager_main -o "$2/librum-preload.so" \
    "$1"/Rum.Client/Pager/Preload/*.c
