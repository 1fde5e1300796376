module generator

go 1.27
