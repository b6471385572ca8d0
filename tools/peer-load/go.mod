module synod/tools/peer-load

go 1.27.0
